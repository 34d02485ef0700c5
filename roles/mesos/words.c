/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/words.h"

#include "net/base/buf.h"

const char *words_choose(struct arena *a, enum words words, const char *template)
{
	AUTO_BUF struct buf out = BUF_INIT;
	const char *rest = template;
	for (const char *open = template; (open = strchr(open, '[')); open++) {
		struct str second = str_n(open + 1, strcspn(open + 1, "[]"));
		const char *close = second.p + second.len;
		const struct str first = str_cut(&second, '|');
		if (*close != ']' || !second.p)
			continue;
		buf_append(&out, rest, (size_t)(open - rest));
		buf_str(&out, words == WORDS_OF_DCOS ? first : second);
		rest = close + 1;
	}
	return rest == template ? template : arena_printf(a, "%s%s", buf_cstr(&out), rest);
}
