#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Gives each parser the files of its corpus once, under the sanitizers. `make test-memory` builds the programs.
set -u
for corpus in tests/fuzz/corpus/*; do
	name=${corpus##*/} inputs=("$corpus"/*)
	if said=$("build/san/replay/$name" "${inputs[@]}" 2>&1) && [ "$(grep -c '^Executed ' <<<"$said")" = ${#inputs[@]} ]; then
		echo "ok replay: $name, ${#inputs[@]} inputs"
	else
		echo "not ok replay: $name"
		tail -n 40 <<<"$said"
	fi
done
