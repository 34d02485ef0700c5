# SPDX-License-Identifier: Apache-2.0
PACKAGES_test += restic
