# SPDX-License-Identifier: Apache-2.0
# What access control adds to the build.
EMBEDDED += login_html=roles/master/iam/login.html
PACKAGES_test += pebble              # an authority for tests/e2e/edge/acme.sh
