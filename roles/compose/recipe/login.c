/* SPDX-License-Identifier: Apache-2.0 */
/* Code that was written beside XAMPP or the like spells out its login for a database on localhost. */
#include "roles/compose/recipe/recipe_int.h"

#define BYTES_BEFORE 400 /* the rest of a login lies this near to its host */
#define BYTES_AFTER  600

#define COPIES_CODE                                                                                \
	"^(?:COPY|ADD) (?:.* "                                                                     \
	")?(?:\\./?|[\\w./-]*(?:src|app|public|end|client|server|web|api)/?\\.?) "                 \
	"+([\\w./-]+)\\s*$"
#define LOCAL    "(?:localhost|127\\.0\\.0\\.1)"
#define CODE     "^[^/#]*?" /* before any comment */
#define TEXT     "['\"]([^'\"]*)['\"]"
#define CALL     "(?:mysqli_connect|mysqli|PDO|Sequelize) *\\([^,]+, *"
#define BECOMES  "['\"\\]]* *(?:=>|[=:,]) *" TEXT
#define NAMED    "(?:\\$this->|\\$)?(\\w+) *[,)]"
#define PATTERNS 5

/* clang-format off */
/* The first that matches counts: a URL, the arguments of a call, or a variable. */
static const char *const users[PATTERNS] = {
	CODE "://(\\w+)[^/]*@" LOCAL, CODE CALL TEXT, CODE "(?:[uU]ser|USER|[lL]ogin|usuario)\\w*" BECOMES,
};
static const char *const passwords[PATTERNS] = {
	CODE "://\\w+:?(.*)@" LOCAL, CODE CALL "[^,]+, *" TEXT, CODE "(?:[pP]ass|PASS|pwd|PWD|mdp|senha|clave|contra)\\w*" BECOMES,
};
static const char *const names[PATTERNS] = {
	CODE "(?:sql|gres)[\\w+]*://.*" LOCAL "[:\\d]*/([\\w-]+)", CODE "dbname=([\\w-]+)", CODE "mysqli\\w* *\\([^,]+,[^,]+,[^,]+, *" TEXT,
	CODE "(?:Sequelize\\(|select_db\\([^'\"]*)" TEXT, CODE "(?:[dD]atabase|DATABASE|[dD][bB]|bdd?|banco)_?(?:[nN]ame|NAME)?" BECOMES,
};
/* clang-format on */

static const char *find_first(const struct recipe *r, const char *text,
			      const char *const regexes[PATTERNS])
{
	const char *found = NULL;
	for (size_t i = 0; !found && i < PATTERNS && regexes[i]; i++)
		found = recipe_find(r, text, regexes[i]);
	return found;
}

/* The text of the variable or constant, whatever its name, that `regex` finds in the driver's call. */
static const char *find_argument(const struct recipe *r, const char *text, const char *regex,
				 const char *const others[PATTERNS])
{
	const char *name = recipe_find(r, text, regex);
	const char *value =
		name ? recipe_find(r, text,
				   arena_printf(r->arena, CODE "[$'\" >]%.30s" BECOMES, name))
		     : NULL;
	return value ? value : find_first(r, text, others);
}

/* The whole lines around a hit of the search. */
static const char *text_around(const struct recipe *r, const struct dom *hit)
{
	const char *text = recipe_read(r, dom_text(hit, "file", ""));
	const char *at = strstr(text, dom_text(hit, "text", ""));
	const size_t offset = at ? (size_t)(at - text) : 0;
	const char *start = text + (offset > BYTES_BEFORE ? offset - BYTES_BEFORE : 0);
	while (start > text && *start != '\n')
		start--;
	const size_t most = (size_t)(text + offset - start) + BYTES_AFTER;
	return arena_str(r->arena, str_n(start, strnlen(start, most)));
}

struct recipe_login recipe_find_login(struct arena *a, const struct recipe_request *request)
{
	const struct recipe r = { .request = request, .arena = a };
	dom_each(recipe_search(
			 a, request, "localhost|127.0.0.1",
			 "((?:[hH]ost|HOST|[sS]erv|SERV|sql|mongo|gres|[cC]onnect|^\\s*\\$\\w+ *=)"
			 ".*['\"=@/]" LOCAL ")"),
		 hit) {
		const char *file = dom_text(hit, "file", ""), *line = dom_text(hit, "line", "");
		const char *text = text_around(&r, hit);
		const struct recipe_login login = {
			.file = file,
			.ending = recipe_find(&r, file, "\\.(php|py|[cm]?js|ts|go|java)$"),
			.is_mongo = strstr(line, "mongodb://") || strstr(line, "MongoClient"),
			.user = find_argument(&r, text, CODE CALL NAMED, users),
			.password = find_argument(&r, text, CODE CALL "[^,]+, *" NAMED, passwords),
			.name = find_argument(&r, text,
					      CODE "(?:dbname=[{\" .]*|mysqli\\w* "
						   "*\\([^,]+,[^,]+,[^,]+, *)\\$(?:this->)?(\\w+)",
					      names),
		};
		if (!login.ending || recipe_find(&r, line, "(" RECIPE_OTHER_ADDRESS ")") ||
		    recipe_find(&r, text, "(3307|3308|5433|8889)")) /* a port of its own */
			continue;
		if (login.is_mongo ? !strchr(line, '@')
				   : recipe_find(&r, login.user, "^(\\w+)$") &&
					     recipe_find(&r, login.name, "^([\\w-]+)$") &&
					     login.password && !strpbrk(login.password, "$%\\`"))
			return login;
	}
	return (struct recipe_login){ 0 };
}

const char *recipe_only_copied(struct arena *a, struct str dockerfile)
{
	const char *found = NULL, *text = arena_str(a, dockerfile);
	if (recipe_is_one(text) && cstr_starts(text, "FROM node:") &&
	    !strstr(text, "\nFROM python:"))
		return recipe_find(&(struct recipe){ .arena = a }, text, "^WORKDIR /app/(.+)");
	while (dockerfile.len > 0) {
		struct str line = str_cut(&dockerfile, '\n'), word = str_cut(&line, ' ');
		if (!str_eq_c(word, "COPY") || str_starts(line, STR("--from")))
			continue;
		for (word = STR("--"); str_starts(word, STR("--"));)
			word = str_cut(&line, ' ');
		const char *source =
			arena_str(a, str_from(word, str_starts(word, STR("./")) ? 2 : 0));
		const char *first = arena_str(a, str_n(source, strcspn(source, "/")));
		if (strstr(source, ".conf") || strstr(source, ".sh"))
			continue;
		if (!first[0] || strchr(first, '.') || (found && !cstr_eq(found, first)))
			return NULL;
		found = first;
	}
	return found;
}

const char *recipe_edit_copies(struct arena *a, struct str dockerfile, struct dom *facts)
{
	struct recipe r = { .arena = a, .text = BUF_INIT };
	const char *user = NULL;
	while (dockerfile.len > 0) {
		const char *line = arena_str(a, str_cut(&dockerfile, '\n'));
		struct dom *own = dom_copy(facts);
		buf_printf(&r.text, "%s\n", line);
		if (cstr_starts(line, "FROM ") || cstr_starts(line, "USER "))
			user = recipe_find(&r, line, "^USER +(\\S+)");
		dom_put_text(own, "user", strstr(line, "--chown") ? NULL : user);
		if (!strstr(line, "--from") &&
		    dom_put_text(own, "directory", recipe_find(&r, line, COPIES_CODE)))
			recipe_add(&r, "edit", own);
	}
	return recipe_finish(&r);
}

const char *recipe_replace_localhost(struct arena *a, struct str dockerfile,
				     const struct recipe_login *login, const char *host)
{
	struct dom *facts = dom_new(a, DOM_MAP);
	dom_put_text(facts, "ending", login->ending);
	dom_put_text(facts, "others", RECIPE_OTHER_ADDRESS);
	dom_put_text(facts, "host", host);
	return recipe_edit_copies(a, dockerfile, facts);
}

bool recipe_replaces_localhost(struct str dockerfile)
{
	return memmem(dockerfile.p, dockerfile.len, RECIPE_OTHER_ADDRESS,
		      strlen(RECIPE_OTHER_ADDRESS));
}
