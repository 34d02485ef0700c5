/* SPDX-License-Identifier: Apache-2.0 */
#include "net/redact.h"

#define HIDDEN "(left out)"
#define COMMAND_BYTES 256                /* searched for the program of an option */
#define TOKEN_BYTES 16                   /* shorter words are not taken for tokens or hashes */

static char lower(char c) { return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c; }

/* Whether text starts with word, ignoring case and treating '_' as '-'. */
static bool begins(struct str text, const char *word)
{
	size_t i = 0;
	for (; word[i] && i < text.len; i++)
		if (lower(text.p[i]) != word[i] && !(word[i] == '-' && text.p[i] == '_'))
			return false;
	return !word[i];
}

/* The length of the secret-related keyword at the start of text, or 0. */
static size_t secret_word(struct str text)
{
	static const char *const words[] = {
		"password", "passwd", "passphrase", "secret", "token", "credential", "private-key",
		"privatekey", "api-key", "apikey", "access-key", "accesskey", "authorization",
		"bearer", "-pass", "pwd=", "requirepass", "masterauth", "storepass", "keypass",
		"-key=", "-signature=", "&sig=", "-auth=", "basicauth", "digestauth", "auth.basic",
		"auth.digest", "webhook",
	};
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (begins(text, words[i]))
			return strlen(words[i]) - (str_ends(str_of(words[i]), STR("=")) ? 1 : 0);
	return 0;
}

/* Whether the name denotes a path ("--join-token-file"), which is not itself a secret. */
static bool names_file(struct str name) { return str_ends(name, STR("file")) || str_ends(name, STR("dir")) || str_ends(name, STR("path")); }

static bool is_secret_name(const char *name)
{
	if (names_file(str_of(name)))
		return false;
	for (struct str s = str_of(name); s.len > 0; s = str_from(s, 1))
		if (secret_word(s) > 0 || (s.len == strlen("-auth") && begins(s, "-auth")))
			return true;
	return str_ieq(str_of(name), STR("pass")) || str_ieq(str_of(name), STR("pwd"));
}

static bool in_name(char c) { return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '.'; }
static bool is_quote(char c) { return c == '"' || c == '\''; }
static bool ends_word(char c) { return (unsigned char)c <= ' ' || is_quote(c); }

/*
 * Find the value after a keyword: skip the rest of the name, then "=", ":" or a space, and any
 * quotes. Returns its offset, or 0. A space counts only after an option ("--password x"), or
 * ordinary prose would be redacted.
 */
static size_t value_start(struct str text, bool option)
{
	size_t at = 0;
	while (at < text.len && in_name(text.p[at]))
		at++;
	if (names_file(str_head(text, at)))
		return 0;
	while (at < text.len && (text.p[at] == '"' || text.p[at] == '\'' || text.p[at] == '\\'))
		at++;
	if (at == text.len || !(text.p[at] == '=' || text.p[at] == ':' || (option && text.p[at] == ' ')))
		return 0;
	at++;
	while (at < text.len && (text.p[at] == ' ' || text.p[at] == '"' || text.p[at] == '\'' || text.p[at] == '\\'))
		at++;
	static const char *const schemes[] = { "basic ", "bearer ", "token=" };
	for (size_t i = 0; i < ARRAY_LEN(schemes); i++)
		if (begins(str_from(text, at), schemes[i]))
			return at + strlen(schemes[i]);
	return at;
}

/* The length of the value at `at`, up to its closing quote if it has one on the same line. */
static size_t value_length(struct str text, size_t at, bool in_query)
{
	char quote = is_quote(text.p[at - 1]) ? text.p[at - 1] : '\0';
	bool escaped = quote && at > 1 && text.p[at - 2] == '\\';
	size_t end = at;
	for (; quote && end < text.len && text.p[end] != '\n'; end++) {
		if (text.p[end] == quote)
			return end - at;
		end += !escaped && text.p[end] == '\\';
	}
	for (end = at; end < text.len && !ends_word(text.p[end]); end++)
		if (text.p[end] == ';' || (in_query && text.p[end] == '&'))
			break;
	return end - at;
}

/* A secret's place, relative to where the search stands. len 0: there is none. */
struct secret_span { size_t skip, len; };

/* The length of the word at the start of text. */
static size_t word_length(struct str text)
{
	size_t len = 0;
	while (len < text.len && !ends_word(text.p[len]))
		len++;
	return len;
}

/*
 * The secret of the URL at the start of text: the password of "://user:password@host", which may
 * contain '@' itself, the token of "://token@host", or the path of a Slack webhook.
 */
static struct secret_span url_secret(struct str text)
{
	const struct str hook = STR("://hooks.slack.com/");
	if (str_starts(text, hook))
		return (struct secret_span){ hook.len, word_length(str_from(text, hook.len)) };
	const size_t user = strlen("://");
	size_t colon = 0, host = 0, at = user;
	for (; at < text.len && !ends_word(text.p[at]) && text.p[at] != '/'; at++) {
		colon = colon == 0 && text.p[at] == ':' ? at + 1 : colon;
		host = text.p[at] == '@' ? at : host;
	}
	if (host >= user + TOKEN_BYTES && (colon == 0 || colon >= host))
		return (struct secret_span){ user, host - user };
	return colon > 0 && host > colon ? (struct secret_span){ colon, host - colon }
					 : (struct secret_span){ 0 };
}

/* The value of a name such as DB_PASSWORD, if its keyword is at `at`. */
static struct secret_span named_value(struct str text, size_t at)
{
	size_t word = secret_word(str_from(text, at)), begin = at;
	while (word > 0 && begin > 0 && in_name(text.p[begin - 1]))
		begin--;
	char before = begin > 0 ? text.p[begin - 1] : ' ';
	if (word == 0 || before == '/')
		return (struct secret_span){ 0 };
	size_t value = value_start(str_from(text, at + word), text.p[begin] == '-');
	if (value == 0)
		return (struct secret_span){ 0 };
	bool in_query = before == '?' || before == '&' || text.p[at] == '&';
	return (struct secret_span){ word + value, value_length(text, at + word + value, in_query) };
}

/* Options that take a password without saying so. */
static const struct { const char *program, *option; } password_options[] = {
	{ "curl", " -u" }, { "curl", " --user " }, { "mysql", " -p" }, { "mariadb", " -p" },
	{ "mongo", " -p " }, { "login", " -p " }, { "sshpass", " -p" }, { "redis-cli", " -a " },
	{ "mosquitto_", " -P " },
};

/* The value of one of password_options at `at`, if its program comes shortly before. */
static struct secret_span option_value(struct str text, size_t at)
{
	struct str line = str_from(str_head(text, at), at - MIN(at, (size_t)COMMAND_BYTES));
	line = str_from(line, (size_t)(str_rfind(line, '\n') + 1));
	for (size_t i = 0; i < ARRAY_LEN(password_options); i++) {
		const char *program = password_options[i].program;
		size_t value = at + strlen(password_options[i].option);
		if (!str_starts(str_from(text, at), str_of(password_options[i].option)) ||
		    !memmem(line.p, line.len, program, strlen(program)))
			continue;
		while (value < text.len && (text.p[value] == ' ' || is_quote(text.p[value])))
			value++;
		return (struct secret_span){ value - at, value_length(text, value, false) };
	}
	return (struct secret_span){ 0 };
}

/* The length of the PEM private key or JWT at the start of text, or 0. */
static size_t key_length(struct str text)
{
	static const char end[] = "-----END";
	if (str_starts(text, STR("eyJ"))) {
		size_t len = 0;
		while (len < text.len && in_name(text.p[len]))
			len++;
		return len >= 40 ? len : 0;
	}
	if (!str_starts(text, STR("-----BEGIN")) || !memmem(text.p, MIN(text.len, (size_t)64), "PRIVATE", 7))
		return 0;
	const char *last = memmem(text.p, text.len, end, strlen(end));
	return last ? (size_t)(last - text.p) : text.len;
}

/* The length of the password hash, as crypt and htpasswd write it, at the start of text, or 0. */
static size_t hash_length(struct str text)
{
	static const char *const kinds[] = {
		"$1$", "$2a$", "$2b$", "$2y$", "$5$", "$6$", "$y$", "$apr1$", "$argon2",
	};
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (str_starts(text, str_of(kinds[i])))
			return word_length(text) >= TOKEN_BYTES ? word_length(text) : 0;
	return 0;
}

static struct secret_span secret_at(struct str text, size_t at)
{
	struct str rest = str_from(text, at);
	if (str_starts(rest, STR("://")))
		return url_secret(rest);
	if (rest.p[0] == '$')
		return (struct secret_span){ 0, hash_length(rest) };
	if (str_starts(rest, STR(" -")))
		return option_value(text, at);
	if (rest.p[0] == 'e' || str_starts(rest, STR("---")))
		return (struct secret_span){ 0, key_length(rest) };
	return strchr("abcdkmprstw-_&", lower(rest.p[0])) ? named_value(text, at)
							: (struct secret_span){ 0 };
}

void redact_text(struct str text, struct buf *out)
{
	size_t kept = 0;
	for (size_t at = 0; at < text.len;) {
		struct secret_span s = secret_at(text, at);
		if (s.len > 0) {
			buf_str(out, str_n(text.p + kept, at + s.skip - kept));
			buf_puts(out, HIDDEN);
			kept = at + s.skip + s.len;
		}
		at += MAX(s.skip + s.len, (size_t)1);
	}
	buf_str(out, str_n(text.p + kept, text.len - kept));
}

/* ---- JSON ---- */

/* Whether this member holds user-supplied values under arbitrary names. */
static bool holds_values(const char *name)
{
	static const char *const names[] = { "env", "environment", "parameters", "options", "secrets", "credentials", "data" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (strcmp(names[i], name) == 0)
			return true;
	/* Package labels contain the install options in base64. */
	return str_ends(str_of(name), STR("_OPTIONS")) || str_ends(str_of(name), STR("_METADATA")) || str_ends(str_of(name), STR("_DEFINITION"));
}

static bool is_plain(const char *name)
{
	static const char *const names[] = { "name", "type", "key", "source", "secret" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (strcmp(names[i], name) == 0)
			return true;
	return false;
}

static void redact_string(yyjson_mut_doc *doc, yyjson_mut_val *v)
{
	AUTO_BUF struct buf out = BUF_INIT;
	redact_text(str_n(yyjson_mut_get_str(v), yyjson_mut_get_len(v)), &out);
	if (str_eq(buf_view(&out), str_n(yyjson_mut_get_str(v), yyjson_mut_get_len(v))))
		return;
	yyjson_mut_val *copy = yyjson_mut_strncpy(doc, (const char *)out.data, out.len);
	yyjson_mut_set_strn(v, yyjson_mut_get_str(copy), out.len);
}

/* Users name Marathon's variables, so is_plain says nothing about them. */
static void hide_variables(yyjson_mut_val *env)
{
	yyjson_mut_val *key, *value;
	size_t i, n;
	if (yyjson_mut_is_obj(env))
		yyjson_mut_obj_foreach(env, i, n, key, value)
			if (yyjson_mut_is_str(value))
				yyjson_mut_set_str(value, HIDDEN);
}

/* Whether the command line ends with a secret once `more` is appended. */
static bool ends_in_secret(struct str command, const char *more)
{
	AUTO_BUF struct buf line = BUF_INIT, out = BUF_INIT;
	buf_str(&line, str_from(command, command.len - MIN(command.len, (size_t)COMMAND_BYTES)));
	buf_puts(&line, more);
	redact_text(buf_view(&line), &out);
	return str_ends(buf_view(&out), STR(HIDDEN));
}

static void redact(yyjson_mut_doc *doc, yyjson_mut_val *v, bool hide);

/* An array may be a command line, as in "args": ["--password", "x"]. */
static void redact_array(yyjson_mut_doc *doc, yyjson_mut_val *v, bool hide)
{
	AUTO_BUF struct buf command = BUF_INIT;
	yyjson_mut_val *child;
	size_t i, n;
	bool secret = false;
	yyjson_mut_arr_foreach(v, i, n, child) {
		const char *word = yyjson_mut_get_str(child);
		bool hidden = hide || secret;
		if (word)
			buf_printf(&command, " %s", word);
		bool option = cstr_starts(word, "-");
		secret = option && ends_in_secret(buf_view(&command), " x");
		/* Without its program, redact_text would not recognize mysql's "-pSECRET". */
		hidden |= option && word[1] != '-' && ends_in_secret(buf_view(&command), "");
		redact(doc, child, hidden);
	}
}

/* The depth is bounded by the parser's (LIMIT_JSON_DEPTH). */
static void redact(yyjson_mut_doc *doc, yyjson_mut_val *v, bool hide)
{
	yyjson_mut_val *key, *child;
	size_t i, n;
	if (yyjson_mut_is_arr(v))
		redact_array(doc, v, hide);
	if (yyjson_mut_is_str(v) && hide)
		yyjson_mut_set_str(v, HIDDEN);
	else if (yyjson_mut_is_str(v))
		redact_string(doc, v);
	if (!yyjson_mut_is_obj(v))
		return;
	/* {"name": "DB_PASSWORD", "value": …} in flags and labels */
	const char *called = yyjson_mut_get_str(yyjson_mut_obj_get(v, "key"));
	bool labelled = called && (holds_values(called) || is_secret_name(called));
	yyjson_mut_obj_foreach(v, i, n, key, child) {
		const char *name = yyjson_mut_get_str(key);
		bool own = yyjson_mut_is_str(child) && is_plain(name);
		if (strcmp(name, "env") == 0)
			hide_variables(child);
		redact(doc, child, !own && (hide || labelled || holds_values(name) || (yyjson_mut_is_str(child) && is_secret_name(name))));
	}
}

void redact_json(yyjson_mut_doc *doc) { redact(doc, yyjson_mut_doc_get_root(doc), false); }
