#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What frameworks of Mesos rely on, line by line of tests/conformance/scope: the scheduler API, the life of tasks.
. tests/lib/e2e.sh
. tests/lib/conformance.sh
conformance scheduler tasks calls
