#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What frameworks of Mesos rely on when agents and masters go and come back, and when other frameworks misbehave.
. tests/lib/e2e.sh
. tests/lib/conformance.sh
conformance partition bounds --role-flag master.offer-timeout=3secs
