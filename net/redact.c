/* SPDX-License-Identifier: Apache-2.0 */
#include "net/redact.h"

#include "net/base/time.h"

#define HIDDEN "(left out)"
#define COMMAND_NOTE "(Command: "        /* in the name of an executor, before the start of its command */
#define COMMAND_BYTES 256                /* searched for the program of an option */
#define TOKEN_BYTES 16                   /* shorter words are not taken for hashes */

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
		"-key=", "-signature=", "-auth=", "basicauth", "digestauth", "auth.basic",
		"auth.digest", "webhook", "fastopen-key",
	};
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (begins(text, words[i]))
			return strlen(words[i]) - (str_ends(str_of(words[i]), STR("=")) ? 1 : 0);
	return 0;
}

/* Whether the name denotes a path ("--join-token-file"), which is not itself a secret. */
static bool names_file(struct str name) { return str_ends(name, STR("file")) || str_ends(name, STR("dir")) || str_ends(name, STR("path")); }

static bool in_name(char c) { return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '.'; }
static bool is_quote(char c) { return c == '"' || c == '\''; }
static bool ends_word(char c) { return (unsigned char)c <= ' ' || is_quote(c); }

/*
 * Find the value after a keyword: skip the rest of the name, then "=", " =", ":" or a space, and any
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
	at += str_starts(str_from(text, at), STR(" ="));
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
static size_t value_length(struct str text, size_t at)
{
	char quote = is_quote(text.p[at - 1]) ? text.p[at - 1] : '\0';
	bool escaped = quote && at > 1 && text.p[at - 2] == '\\';
	size_t end = at;
	for (; quote && end < text.len && text.p[end] != '\n'; end++) {
		if (text.p[end] == quote)
			return end - at;
		end += !escaped && text.p[end] == '\\';
	}
	for (end = at; end < text.len && !ends_word(text.p[end]) && text.p[end] != ';'; end++)
		;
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

static struct str first_line(struct str text) { return str_cut(&text, '\n'); }

/* The length of the URL, or the part of one, at the start of text. It may contain quotes. */
static size_t url_length(struct str text)
{
	size_t len = 0;
	while (len < text.len && (unsigned char)text.p[len] > ' ')
		len++;
	return len > 0 && is_quote(text.p[len - 1]) ? len - 1 : len;
}

/*
 * All that follows "://host:port", because tokens hide in paths too. If there is a user, the host
 * goes as well: a password may contain any separator.
 */
static struct secret_span url_secret(struct str text)
{
	struct str url = str_head(text, url_length(text));
	size_t at = strlen("://");
	if (str_find(url, '@') < 0) {
		while (at < url.len && !strchr("/?#", url.p[at]))
			at++;
		at += at < url.len;
	}
	return (struct secret_span){ at, url.len - at };
}

/*
 * What a message quotes, as in "run 'WORDS': No such file", unless it is one name or path. The
 * words may contain quotes, and the message may have been cut, so only the line's last "': " ends
 * them. A program that cannot run may be a misplaced argument, so it needs an absolute path. The
 * URI of a fetch never stays.
 */
static struct secret_span quoted_words(struct str before, struct str text)
{
	const size_t begin = strlen(" '");
	struct str words = str_from(first_line(text), begin);
	bool program = str_ends(before, STR("run"));
	size_t len = 0;
	while (len < words.len && (in_name(words.p[len]) || words.p[len] == '/'))
		len++;
	if (str_starts(str_from(words, len), program ? STR("':") : STR("'")) &&
	    (!program || words.p[0] == '/') && !str_ends(before, STR("fetch")))
		return (struct secret_span){ 0 };
	for (len = words.len; len > 0 && !str_starts(str_from(words, len), STR("': ")); len--)
		;
	return (struct secret_span){ begin, len > 0 ? len : words.len };
}

/* The output of a health check, in "exited with status 1: OUTPUT". */
static struct secret_span check_output(struct str text, size_t at)
{
	size_t digits = at;
	while (digits > 0 && text.p[digits - 1] >= '0' && text.p[digits - 1] <= '9')
		digits--;
	if (!str_ends(str_head(text, digits), STR("exited with status ")))
		return (struct secret_span){ 0 };
	return (struct secret_span){ strlen(": "), first_line(str_from(text, at)).len - strlen(": ") };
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
	return (struct secret_span){ word + value, value_length(text, at + word + value) };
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
		return (struct secret_span){ value - at, value_length(text, value) };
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
	if (str_starts(rest, STR("GET /")))
		return (struct secret_span){ strlen("GET /"), url_length(str_from(rest, strlen("GET /"))) };
	if (str_starts(rest, STR(COMMAND_NOTE)))
		return (struct secret_span){ strlen(COMMAND_NOTE), first_line(rest).len - strlen(COMMAND_NOTE) };
	if (rest.p[0] == '?')
		return (struct secret_span){ 1, url_length(str_from(rest, 1)) };
	if (str_starts(rest, STR(" '")))
		return quoted_words(str_head(text, at), rest);
	if (str_starts(rest, STR(": ")))
		return check_output(text, at);
	if (rest.p[0] == '$')
		return (struct secret_span){ 0, hash_length(rest) };
	if (str_starts(rest, STR(" -")))
		return option_value(text, at);
	if (rest.p[0] == 'e' || str_starts(rest, STR("---")))
		return (struct secret_span){ 0, key_length(rest) };
	return strchr("abcdfkmprstw-_", lower(rest.p[0])) ? named_value(text, at)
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

/*
 * The members whose texts stay: the cluster writes them, or they name something. Each word of these
 * lists has a space on both sides.
 */
static const char kept_members[] =
	" id ip host hostname name key type kind mode state status reason message output description"
	" role roles user principal pid leader cluster version source image protocol ports timestamp"
	" unit units app affectedApps affectedPods action constraints capabilities containerPath"
	" hostPath container_path host_path networkName networkNames ipAddress ip_address executor"
	" dependencies killSelection visibility node_role default_role framework_role"
	" executor_name task_name framework_name lastScalingAt lastConfigChangeAt stagedAt startedAt"
	" since firstSuccess lastSuccess lastFailure lastFailureCause acceptedResourceRoles vip rtype"
	" interface dcos_version dcos_diagnostics_version build_date directory work_dir failing"
	" allocator cgroup ipProtocol log_level master_hostname masters mesos_role node state_dir ";
/* Members that hold values under names that users choose. */
static const char users_members[] = " env environment labels options parameters ";
static const char kept_labels[] =
	" DCOS_PACKAGE_NAME DCOS_PACKAGE_VERSION DCOS_SERVICE_NAME DCOS_SERVICE_PORT_INDEX"
	" DCOS_SERVICE_SCHEME HAPROXY_GROUP HAPROXY_0_VHOST VIP_0 VIP_1 network-scope ";

static bool is_listed(const char *list, const char *word)
{
	size_t len = strlen(word);
	for (const char *at = list; len > 0 && (at = strstr(at + 1, word));)
		if (at[-1] == ' ' && at[len] == ' ')
			return true;
	return false;
}

static bool is_kept_member(const char *name)
{
	return is_listed(kept_members, name) || str_ends(str_of(name), STR("_id")) ||
	       str_ends(str_of(name), STR("Id"));
}

/* Whether the text of the member `name` stays. `parent` is the name of `object`. */
static bool stays(const char *parent, yyjson_mut_val *object, const char *name, yyjson_mut_val *v)
{
	const char *text = yyjson_mut_get_str(v);
	const char *label = yyjson_mut_get_str(yyjson_mut_obj_get(object, "key"));
	int64_t us;
	if (is_listed(users_members, parent))
		return is_listed(kept_labels, name);
	if (strcmp(name, "value") == 0)          /* Mesos wraps IDs, labels and commands alike */
		return label ? is_listed(kept_labels, label) : is_kept_member(parent);
	if (strcmp(parent, "flags") == 0 && text &&
	    (is_listed(" true false ", text) || time_parse_duration(str_of(text), &us)))
		return true;
	return is_kept_member(name) || strcmp(parent, "attributes") == 0;
}

/* Joins the lines, as the log does: quoted words may span several. */
static void redact_string(yyjson_mut_doc *doc, yyjson_mut_val *v)
{
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_FREE char *line = xstrdup(yyjson_mut_get_str(v));
	for (char *p = line; (p = strchr(p, '\n'));)
		*p = ' ';
	redact_text(str_of(line), &out);
	if (!str_eq_c(buf_view(&out), yyjson_mut_get_str(v)))
		yyjson_mut_set_str(v, yyjson_mut_get_str(yyjson_mut_strcpy(doc, buf_cstr(&out))));
}

/*
 * `name` is the member whose value is v, or "" in an array; `kept` applies to texts in v, but not to
 * those in its objects. The depth is bounded by the parser's (LIMIT_JSON_DEPTH).
 */
static void redact(yyjson_mut_doc *doc, yyjson_mut_val *v, const char *name, bool kept)
{
	yyjson_mut_val *key, *child;
	size_t i, n;
	if (yyjson_mut_is_str(v) && kept) {
		redact_string(doc, v);
	} else if (yyjson_mut_is_str(v) && yyjson_mut_get_len(v) > 0) {
		yyjson_mut_set_str(v, HIDDEN);
	} else if (yyjson_mut_is_arr(v)) {
		yyjson_mut_arr_foreach(v, i, n, child)
			redact(doc, child, "", kept);
	} else if (yyjson_mut_is_obj(v)) {
		yyjson_mut_obj_foreach(v, i, n, key, child) {
			const char *member = yyjson_mut_get_str(key);
			redact(doc, child, member, stays(name, v, member, child));
		}
	}
}

void redact_json(yyjson_mut_doc *doc) { redact(doc, yyjson_mut_doc_get_root(doc), "", false); }
