/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>

#include "roles/compose/recipe/recipe_int.h"

#define VERSIONS "3.12 3.13 3.14 3.11 3.10"
#define MODULES                                                                                    \
	"wsgi asgi app main server application run api app/main app/__init__ app/app src/main "    \
	"src/app api/main api/index backend/main backend/app"
#define WINDOWS_PACKAGES "pywin32|pypiwin32|pywinpty|twisted-iocpsupport"
#define SETTINGS_MODULE  "DJANGO_SETTINGS_MODULE['\"],\\s*['\"]([\\w.]+)"
#define GUNICORN         "gunicorn --bind 0.0.0.0:$PORT --threads 4"
#define UVICORN          "uvicorn --host 0.0.0.0 --port $PORT"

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

/* The manifests, and the first list that requirements.txt includes. */
static const char *requirements_of(const struct recipe *r)
{
	const char *own = recipe_read(r, "requirements.txt");
	const char *included = recipe_find(r, own, "^(?:-r|--requirement) *([\\w./-]+)");
	return arena_printf(r->arena, "\n%s%s%s%s", own, included ? recipe_read(r, included) : "",
			    recipe_read(r, "pyproject.toml"), recipe_read(r, "Pipfile"));
}

static bool requires_package(const struct recipe *r, const char *name)
{
	for (const char *at = requirements_of(r); (at = strcasestr(at, name)); at++)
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
		{ "Dockerfile", "^FROM python:(\\d+\\.\\d+)" },
	};
	/* These releases do not run on a later Python, or have no wheel for it. */
	static const char *const old[][2] = {
		{ "^([Dd]jango==(2\\.|3\\.0)|[Ff]lask==[01]\\.|numpy==1\\.1|pandas==(0\\.|1\\.[0-2]"
		  "\\.))",
		  "3.8" },
		{ "^([Dd]jango==(3\\.|4\\.0)|numpy==1\\.2[0-2]|pandas==1\\.[34]\\.|[Pp]illow==[89]"
		  "\\.)",
		  "3.10" },
		{ "^(numpy==1\\.2[3-5]|pandas==(1\\.5|2\\.0)\\.|psycopg2(-binary)?==2\\.9\\.[1-7]$"
		  ")",
		  "3.11" },
	};
	struct dom *constraints = dom_new(r->arena, DOM_LIST);
	for (size_t i = 0; i < ARRAY_LEN(places) && !constraints->first; i++)
		dom_put_text(constraints, NULL,
			     recipe_find(r, recipe_read(r, places[i][0]), places[i][1]));
	for (size_t i = 0; i < ARRAY_LEN(old) && !constraints->first; i++)
		if (recipe_find(r, requirements_of(r), old[i][0]))
			dom_put_text(constraints, NULL, old[i][1]);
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

/* wsgi.py lies beside the settings, or beside their directory. */
static const char *start_of_django(const struct recipe *r)
{
	const char *package = recipe_find(r, recipe_read(r, "manage.py"), SETTINGS_MODULE);
	while ((package = recipe_find(r, package, "^(.+)\\.\\w+$")))
		if (recipe_has(r, arena_printf(r->arena, "%s/wsgi.py",
					       replaced(r, package, '.', '/'))))
			return arena_printf(r->arena, GUNICORN " %s.wsgi", package);
	return NULL;
}

/*
 * Many Flask programs create their tables just before app.run(), where no server would look.
 * That runs at each start, so not if it may also delete them, or lies in another file.
 */
static const char *set_up_of(const struct recipe *r, const char *text, const char *module)
{
	const char *main = strstr(text, "\nif __name__");
	if (!main || !strstr(main, "app.run(") || strstr(main, "socketio") ||
	    recipe_find(
		    r, text,
		    "(drop_all|DROP |drop table|executescript|os\\.remove|import .*init\\w*db)") ||
	    !recipe_find(r, main,
			 "(create_all|create_tables?|init\\w*_?(db|database)|setup\\w*)\\("))
		return "";
	return arena_printf(
		r->arena,
		"python -c \"import flask, runpy; flask.Flask.run = lambda *a, **k: None; "
		"runpy.run_module('%s', run_name='__main__', alter_sys=True)\" && exec ",
		module);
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
			return arena_printf(r->arena, "%s%s '%s:%s%s'", set_up_of(r, text, module),
					    server ? server : GUNICORN, module, name, call);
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

/* ---- data, and Django's settings ---- */

/* The text of the settings that manage.py names; "" if they are no single file. */
static const char *read_settings(const struct recipe *r, struct dom *facts)
{
	const char *module = recipe_find(r, recipe_read(r, "manage.py"), SETTINGS_MODULE);
	dom_put_text(facts, "settings", module);
	return module ? recipe_read(r,
				    arena_printf(r->arena, "%s.py", replaced(r, module, '.', '/')))
		      : "";
}

/* MEDIA_ROOT as a directory below the top, or NULL if it is anything else. */
static const char *media_of(const struct recipe *r, const char *settings)
{
	return recipe_find(r, settings,
			   "^MEDIA_ROOT *= *(?:os\\.path\\.join\\(BASE_DIR, *|BASE_DIR */ *)?"
			   "['\"](\\w[\\w/]*?)/?['\"]\\)? *(#|$)");
}

/* Returns whether settings for production are needed on top of those that `startproject` wrote. */
static bool note_django(const struct recipe *r, const char *settings, struct dom *facts)
{
	const bool debugs = strstr(settings, "\nDEBUG = True");
	const char *urls = recipe_find(r, settings, "^ROOT_URLCONF = ['\"]([\\w.]+)");
	const char *routes =
		urls ? recipe_read(r, arena_printf(r->arena, "%s.py", replaced(r, urls, '.', '/')))
		     : "";
	if (recipe_find(r, settings, "^[^#]*(backends\\.sqlite3)") &&
	    !recipe_find(r, settings,
			 "^[^#]*(postgres|mysql|DATABASE_URL|dj_database_url|ENGINE.*env)"))
		dom_put_text(facts, "sqlite", "");
	else if (recipe_find(r, settings,
			     "^\\s*['\"]HOST['\"] *: *['\"](localhost|127\\.0\\.0\\.1)"))
		dom_put_text(facts, "local_server", "");
	if (!strstr(settings, "WhiteNoiseMiddleware") && strstr(settings, "\nMIDDLEWARE =") &&
	    strstr(settings, "\nSTATIC_URL"))
		dom_put_text(facts, "serves_static", "");
	/* Django serves uploads only while it debugs. */
	if (debugs && media_of(r, settings) &&
	    recipe_find(r, settings, "^(MEDIA_URL) *= *['\"]/?\\w") &&
	    recipe_find(r, routes, "^[^#]*(settings\\.MEDIA_ROOT)"))
		dom_put_text(facts, "urls", urls);
	return debugs || strstr(settings, "\nALLOWED_HOSTS = []") || dom_find(facts, "sqlite") ||
	       dom_find(facts, "local_server");
}

/* Adds the parts after [python], and returns the commands that come before the server. */
static const char *add_django(struct recipe *r, const char *settings, bool is_overridden,
			      const struct dom *facts)
{
	const char *media = media_of(r, settings);
	if (is_overridden)
		recipe_add(r, "django", facts);
	if (dom_find(facts, "urls"))
		recipe_add(r, "django-media", facts);
	if (dom_find(facts, "sqlite"))
		recipe_add_volume(r, "sqlite",
				  recipe_has(r, "db.sqlite3") ? " && cp db.sqlite3 sqlite" : "");
	if (media)
		recipe_add_volume(r, media, "");
	const bool has_database = !settings[0] || strstr(settings, "DATABASES");
	/* collectstatic needs the variables, which a build lacks. */
	return arena_printf(r->arena, "%s%s",
			    has_database && (!recipe_has_release(r) || dom_find(facts, "sqlite"))
				    ? "python manage.py migrate --noinput && "
				    : "",
			    requires_package(r, "whitenoise") &&
					    (!is_overridden || !dom_find(facts, "serves_static"))
				    ? "python manage.py collectstatic --noinput && "
				    : "");
}

/* Flask-SQLAlchemy 3 keeps a relative SQLite file in the directory `instance`. */
static bool has_instance(const struct recipe *r)
{
	static const char *const files[] = { "app.py", "main.py", "config.py", "app/__init__.py" };
	if (recipe_find(r, requirements_of(r), "^([Ff]lask.[SQLAsqla]{4}lchemy==[012])"))
		return false;
	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		if (recipe_find(r, recipe_read(r, files[i]), "^[^#]*['\"](sqlite:///\\w)"))
			return requires_package(r, "flask-sqlalchemy") ||
			       requires_package(r, "flask_sqlalchemy");
	return false;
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
	/* `pip freeze` on Windows lists packages that exist only there. */
	dom_put_text(facts, "install",
		     cstr_eq(installer->file, "requirements.txt") && !needs_code &&
				     recipe_find(r, requirements_of(r), "^(" WINDOWS_PACKAGES ")==")
			     ? "tr -cd '\\n -~' <requirements.txt | grep -vE '^(" WINDOWS_PACKAGES
			       ")==' >/tmp/packages && pip install -r /tmp/packages"
			     : installer->install);
	const char *settings = read_settings(r, facts), *before = "";
	const bool is_overridden = settings[0] && note_django(r, settings, facts);
	const bool adds_server = server && !requires_package(r, server),
		   adds_whitenoise = is_overridden && dom_find(facts, "serves_static") &&
				     !requires_package(r, "whitenoise");
	if (adds_server || adds_whitenoise)
		dom_put_text(facts, "server",
			     arena_printf(r->arena, "%s%s%s", adds_server ? server : "",
					  adds_server && adds_whitenoise ? " " : "",
					  adds_whitenoise ? "whitenoise" : ""));
	dom_put_text(facts, "assets", recipe_node_add_assets(r, false) ? "" : NULL);
	recipe_add(r, "python", facts);
	if (dom_find(facts, "settings"))
		before = add_django(r, settings, is_overridden, facts);
	else if (has_instance(r))
		recipe_add_volume(r, "instance", "");
	else
		recipe_keep_sqlite(r, "app.py main.py db.py database.py config.py models.py");
	dom_put_text(facts, "start",
		     arena_printf(r->arena, "%s%s", strstr(start, "manage.py") ? "" : before,
				  recipe_command(r, start)));
	const char *port = recipe_find(r, start, FIXED_PORT);
	dom_put_text(facts, "port", port ? port : "8000");
	recipe_add(r, "server", facts);
	return 0;
}
