/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>

#include "roles/compose/recipe/recipe_int.h"

#define VERSIONS "3.12 3.13 3.14 3.11 3.10"
#define MODULES                                                                                    \
	"wsgi asgi app main server application run api app/main app/__init__ app/app src/main "    \
	"src/app api/main api/index backend/main backend/app"
#define GUNICORN "gunicorn --bind 0.0.0.0:$PORT --threads 4"
#define UVICORN  "uvicorn --host 0.0.0.0 --port $PORT"

/* clang-format off */
static const struct python_installer {
	const char *file, *manifests, *install;
} installers[] = {
	{ "uv.lock",          NULL,                         "pip install uv && UV_PROJECT_ENVIRONMENT=/usr/local uv sync --frozen --no-dev --inexact --no-cache" },
	{ "poetry.lock",      "pyproject.toml poetry.lock", "python -m venv /tmp/poetry && /tmp/poetry/bin/pip install poetry && POETRY_VIRTUALENVS_CREATE=false VIRTUAL_ENV=/usr/local /tmp/poetry/bin/poetry install --only main --no-root" },
	{ "requirements.txt", "requirements.txt",           "pip install -r requirements.txt" },
	{ "Pipfile.lock",     "Pipfile Pipfile.lock",       "pip install pipenv && pipenv sync --system" },
	{ "Pipfile",          "Pipfile",                    "pip install pipenv && pipenv install --system --skip-lock" },
	{ "pyproject.toml",   NULL,                         "pip install ." },
	{ .file = NULL },
};
/* A line of a module that makes the application; the group is its name. */
static const struct { const char *line, *server, *call; } applications[] = {
	{ "^(\\w+)(?:: \\w+)? *= *(?:fastapi\\.)?(?:FastAPI|Starlette|Quart|Litestar)\\(", UVICORN,  "" },
	{ "^(\\w+)(?:: \\w+)? *= *(?:flask\\.|bottle\\.)?(?:Flask|Bottle)\\(",             GUNICORN, "" },
	{ "^(app|application) *= *create_app\\(",                                          NULL,     "" },
	{ "^def (create_app)\\((?:\\w+ *=[^)]*)?\\)",                                      NULL,     "()" },
};
/* clang-format on */

static bool requires_package(const struct recipe *r, const char *name)
{
	static const char *const files[] = { "requirements.txt", "pyproject.toml", "Pipfile" };
	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		for (const char *at = recipe_read(r, files[i]); (at = strcasestr(at, name)); at++)
			if (strchr("\n\"'", at[-1]) && !isalnum((unsigned char)at[strlen(name)]) &&
			    !strchr("-_", at[strlen(name)]))
				return true;
	return false;
}

static const char *version_of(const struct recipe *r)
{
	static const char *const places[][2] = {
		{ ".python-version", "(\\d+\\.\\d+)" },
		{ "runtime.txt", "(\\d+\\.\\d+)" },
		{ "Pipfile", "^python_version *= *[\"']([\\d.]+)" },
		{ "pyproject.toml", "^(?:requires-)?python *= *[\"']([^\"']+)" },
	};
	struct dom *constraints = dom_new(r->arena, DOM_LIST);
	for (size_t i = 0; i < ARRAY_LEN(places) && !constraints->first; i++)
		dom_put_text(constraints, NULL,
			     recipe_find(r, recipe_read(r, places[i][0]), places[i][1]));
	return recipe_choose_version(r, VERSIONS, constraints);
}

/* ---- starting ---- */

static char *replaced(const struct recipe *r, const char *text, char old, char new)
{
	char *copy = arena_strdup(r->arena, text);
	for (char *at = copy; (at = strchr(at, old));)
		*at = new;
	return copy;
}

static const char *start_of_django(const struct recipe *r)
{
	const char *package = recipe_find(r, recipe_read(r, "manage.py"),
					  "DJANGO_SETTINGS_MODULE['\"],\\s*['\"](\\w+)\\.");
	if (!package || !recipe_has(r, arena_printf(r->arena, "%s/wsgi.py", package)))
		return NULL;
	return arena_printf(r->arena, GUNICORN " %s.wsgi", package);
}

static const char *start_of_module(const struct recipe *r, const char *path)
{
	const char *text = recipe_read(r, arena_printf(r->arena, "%s.py", path));
	const char *module = recipe_find(r, replaced(r, path, '/', '.'), "^(.*?)(\\.__init__)?$");
	const bool is_async = requires_package(r, "fastapi");
	for (size_t i = 0; text[0] && i < ARRAY_LEN(applications); i++) {
		const char *name = recipe_find(r, text, applications[i].line);
		const char *server = applications[i].server, *call = applications[i].call;
		if (name && !server && is_async)
			return arena_printf(r->arena, UVICORN " %s%s:%s",
					    call[0] ? "--factory " : "", module, name);
		if (name)
			return arena_printf(r->arena, "%s '%s:%s%s'", server ? server : GUNICORN,
					    module, name, call);
	}
	if (recipe_find(r, text, "^import (streamlit)"))
		return arena_printf(
			r->arena, "streamlit run %s.py --server.port $PORT --server.headless true",
			path);
	return NULL;
}

static const char *start_of(const struct recipe *r)
{
	const char *start = start_of_django(r);
	for (struct str rest = STR(MODULES " streamlit_app"); !start && rest.p;)
		start = start_of_module(r, arena_str(r->arena, str_cut(&rest, ' ')));
	return start;
}

bool recipe_python_serves(const struct recipe *r)
{
	return start_of(r);
}

int recipe_python(struct recipe *r, struct err *e)
{
	struct dom *facts = dom_new(r->arena, DOM_MAP);
	const struct python_installer *installer = installers;
	const char *start = r->web ? r->web : start_of(r);
	while (installer->file && !recipe_has(r, installer->file))
		installer++;
	if (!start)
		return recipe_refuse_start("Python", "gunicorn app:app", e);
	if (!installer->file)
		return err_set(e, E_INVALID,
			       "the repository does not list its Python packages; run `pip freeze "
			       ">requirements.txt`, and commit that file");
	const char *server = recipe_find(r, start, "(gunicorn|uvicorn) ");
	const bool needs_code =
		recipe_find(r, recipe_read(r, installer->file), "^(-[rce]|--req|--edit|\\.)");
	dom_put_text(facts, "python", version_of(r));
	dom_put_text(facts, "manifests", needs_code ? NULL : installer->manifests);
	dom_put_text(facts, "install", installer->install);
	dom_put_text(facts, "server", server && !requires_package(r, server) ? server : NULL);
	const bool collects = recipe_has(r, "manage.py") && requires_package(r, "whitenoise") &&
			      !strstr(start, "collectstatic");
	/* collectstatic needs the variables, which a build lacks. */
	dom_put_text(facts, "start",
		     arena_printf(r->arena, "%s%s",
				  collects ? "python manage.py collectstatic --noinput && " : "",
				  recipe_command(r, start)));
	recipe_add(r, "python", facts);
	return 0;
}
