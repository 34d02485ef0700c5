/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>

#include "roles/compose/recipe/recipe_int.h"

#define VERSIONS "3.15 3.14 3.13 3.12 3.11 3.10"
#define MODULES                                                                                    \
	"wsgi asgi app main server application run api app/main app/__init__ app/app src/main "    \
	"src/app api/main api/index backend/main backend/app"
#define WINDOWS_PACKAGES                                                                           \
	"pywin32|pypiwin32|pywinpty|twisted-iocpsupport|windows-curses|pkg.resources"
#define SCRIPT      "python[\\d.]*[\", \\[\\]]+(?:-u[\", ]+)?(?:\\./|/app/)?([\\w/]+)\\.py"
#define ARGUMENTS   "[^;&|\"'<>#]*"
#define ENTRY_BYTES 80
/* What follows a package's name if that is held to a release. */
#define RELEASE     "^(?:-binary)?(?:\\[.*\\])?(?:\" version = \"|[ =\"(]*(?:==|~=) *)([\\d.]*\\d)"
#define UVICORN     "uvicorn --host 0.0.0.0 --port $PORT"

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
/* Packages that are bound to the Pythons of their time, and their first releases for the next one. */
static const char *const old_pythons[] = { "3.8", "3.9", "3.10", "3.11" };
static const struct { const char *name, *outgrows[ARRAY_LEN(old_pythons)]; } bound_packages[] = {
	/* name              3.9       3.10      3.11      3.12 */
	{ "aiohttp",       { "3.7",    "3.8",    "3.8.3",  "3.9" } },
	{ "asyncpg",       { "0.22",   "0.24",   "0.27",   "0.29" } },
	{ "cffi",          { "1.14.3", "1.15",   "1.15.1", "1.16" } },
	{ "django",        { "3.1",    "3.2",    "4.1",    "4.2" } },
	{ "flask",         { "2",      "2",      "2.2",    "2.2" } },
	{ "gevent",        { "20.9",   "21.8",   "22.10",  "23.9" } },
	{ "greenlet",      { "0.4.17", "1.1",    "1.1.3",  "3" } },
	{ "grpcio",        { "1.34",   "1.41",   "1.49.1", "1.59" } },
	{ "gunicorn",      { "20",     "20",     "20",     "21" } },
	{ "lxml",          { "4.6",    "4.6.4",  "4.9.2",  "4.9.3" } },
	{ "matplotlib",    { "3.3.3",  "3.5",    "3.6",    "3.7.3" } },
	{ "numpy",         { "1.20",   "1.21.2", "1.23.2", "1.26" } },
	{ "pandas",        { "1.2",    "1.3.4",  "1.5",    "2.1.1" } },
	{ "pillow",        { "8",      "8.3.2",  "9.2",    "10" } },
	{ "psycopg2",      { "2.8.6",  "2.9.2",  "2.9.5",  "2.9.9" } },
	{ "pydantic",      { "1.7",    "1.9",    "1.10",   "1.10.17" } },
	{ "pyyaml",        { "5.4",    "6",      "6",      "6.0.1" } },
	{ "scikit-learn",  { "0.24",   "1.0.2",  "1.1.3",  "1.3.1" } },
	{ "scipy",         { "1.5.4",  "1.7.2",  "1.9.2",  "1.11.2" } },
	{ "six",           { "1",      "1",      "1",      "1.16" } },
	{ "tensorflow",    { "2.5",    "2.8",    "2.12",   "2.16" } },
	{ "torch",         { "1.7.1",  "1.11",   "2",      "2.2" } },
	{ "urllib3",       { "1",      "1",      "1",      "1.26.5" } },
};
/* A line of a module that makes the application; the group is its name. */
static const struct { const char *line, *server, *call; } applications[] = {
	{ "^(\\w+)(?:: \\w+)? *= *(?:fastapi\\.)?(?:FastAPI|Starlette|Quart|Litestar)\\(", UVICORN,  "" },
	{ "^(\\w+)(?:: \\w+)? *= *(?:flask\\.|bottle\\.)?(?:Flask|Bottle)\\(",             GUNICORN, "" },
	{ "^(server) *= *\\w+\\.server",                                                   GUNICORN, "" }, /* of Dash */
	{ "^from [\\w.]+ import (?:.*, *)?(app)(?:,| *#|$)",                               NULL,     "" },
	{ "^(app|application)(?:: \\w+)? *= *(?:create|make|get|init)_app\\w*\\(",                                   NULL,     "" },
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

bool recipe_python_requires(const struct recipe *r, const char *name)
{
	for (const char *at = requirements_of(r); (at = strcasestr(at, name)); at++)
		if (strchr("\n\"'", at[-1]) && !isalnum((unsigned char)at[strlen(name)]) &&
		    !strchr("-_", at[strlen(name)]))
			return true;
	return false;
}

/* The release that a lock file or a requirement such as ==1.2 or ~=1.2 names; or NULL. */
static const char *release_of(const struct recipe *r, const char *lists, const char *name)
{
	for (const char *at = lists; (at = strcasestr(at, name)); at++) {
		if (!strchr("\n\"'", at[-1]))
			continue;
		const char *rest = at + strlen(name);
		char *entry = arena_str(r->arena, str_n(rest, strnlen(rest, ENTRY_BYTES)));
		if (cstr_starts(entry, "\"\nversion"))
			entry[1] = ' ';
		const char *release = recipe_find(
			r, arena_str(r->arena, str_n(entry, strcspn(entry, "\n"))), RELEASE);
		if (release)
			return release;
	}
	return NULL;
}

/* The newest Python on which the repository's packages surely run. */
static const char *newest_for(const struct recipe *r)
{
	const char *lists = arena_printf(r->arena, "%s%s%s", recipe_read(r, "uv.lock"),
					 recipe_read(r, "poetry.lock"), requirements_of(r));
	size_t oldest = ARRAY_LEN(old_pythons);
	for (size_t i = 0; i < ARRAY_LEN(bound_packages); i++) {
		const char *release = release_of(r, lists, bound_packages[i].name);
		while (release && oldest > 0 &&
		       strverscmp(release, bound_packages[i].outgrows[oldest - 1]) < 0)
			oldest--;
	}
	if (oldest < ARRAY_LEN(old_pythons))
		return old_pythons[oldest];
	/* Any release that is held back may lack wheels for a later Python. */
	return recipe_has(r, "Pipfile.lock") || strstr(lists, "\n[[package]]") ||
			       recipe_find(r, lists, "^[^#;]*(==|~=|<) *\\d")
		       ? "3.12"
		       : "3.15";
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
	struct dom *constraints = dom_new(r->arena, DOM_LIST);
	for (size_t i = 0; i < ARRAY_LEN(places) && !constraints->first; i++)
		dom_put_text(constraints, NULL,
			     recipe_find(r, recipe_read(r, places[i][0]), places[i][1]));
	/* Old pins and a newer minimum: the oldest version that is allowed is nearest to the pins. */
	const char *newest = newest_for(r);
	return recipe_choose_version(
		r,
		cstr_starts(VERSIONS, newest)
			? VERSIONS
			: arena_printf(r->arena, "%s 3.10 3.11 3.12 3.13 3.14 3.15", newest),
		constraints);
}

/* ---- starting ---- */

static char *replaced(const struct recipe *r, const char *text, char old, char new)
{
	char *copy = arena_strdup(r->arena, text);
	for (char *at = copy; (at = strchr(at, old));)
		*at = new;
	return copy;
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
	const bool is_async = recipe_python_requires(r, "fastapi");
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
	if (recipe_find(r, text, "^import (gradio)") && strstr(text, ".launch("))
		return arena_printf(
			r->arena,
			"env GRADIO_SERVER_NAME=0.0.0.0 GRADIO_SERVER_PORT=$PORT python %s.py",
			path);
	if (recipe_find(r, text, "^import (streamlit)"))
		return arena_printf(
			r->arena, "streamlit run %s.py --server.port $PORT --server.headless true",
			path);
	return NULL;
}

/* The module that makes the application, as a path without its ending; or NULL. */
static const char *module_of(const struct recipe *r)
{
	const char *first = NULL;
	for (struct str rest = STR(MODULES " streamlit_app"); rest.p;) {
		const char *path = arena_str(r->arena, str_cut(&rest, ' '));
		if (!start_of_module(r, path))
			continue;
		/* The module that a developer runs may import routes which the first one lacks. */
		if (strstr(path, "sgi") ||
		    strstr(recipe_read(r, arena_printf(r->arena, "%s.py", path)), "app.run("))
			return path;
		first = first ? first : path;
	}
	if (first)
		return first;
	const struct dom *hits = recipe_search(r->arena, r->request, "Flask(|FastAPI(",
					       "^(\\w+) *= *(Flask|FastAPI)\\(");
	return hits->count == 1
		       ? recipe_find(r, dom_text(hits->first, "file", ""), "^([\\w/]+)\\.py$")
		       : NULL;
}

static const char *start_of(const struct recipe *r)
{
	const char *django = recipe_django_start(r), *module = django ? NULL : module_of(r);
	return module ? start_of_module(r, module) : django;
}

bool recipe_python_serves(const struct recipe *r)
{
	return start_of(r);
}

bool recipe_runs_flask(struct arena *a, const struct recipe_request *request, const char *command)
{
	const struct recipe r = { .request = request, .arena = a };
	const char *module = recipe_find(&r, command, SCRIPT "[\"' \\]]*$");
	const char *text = module ? recipe_read(&r, arena_printf(a, "%s.py", module)) : "";
	return (strstr(text, "Flask(") || recipe_python_requires(&r, "flask")) &&
	       recipe_find(&r, text, "^\\s+(app)\\.run\\(") && !strstr(text, "socketio.run(") &&
	       !strstr(text, "waitress");
}

const char *recipe_python_for_production(const struct recipe *r, const char *command)
{
	if (!recipe_runs_flask(r->arena, r->request, command))
		return command;
	const char *module = recipe_find(r, command, SCRIPT), *start = start_of_module(r, module);
	const char *main =
		strstr(recipe_read(r, arena_printf(r->arena, "%s.py", module)), "\nif __name__");
	return start && !recipe_find(r, main, "(Thread|\\.start\\(|scheduler)") ? start : command;
}

/* The directory of a module that imports its siblings by their bare names, or NULL. */
static const char *import_path_of(const struct recipe *r, const char *module)
{
	const char *directory = recipe_find(r, module, "^(.+)/");
	struct str rest =
		str_of(directory ? recipe_read(r, arena_printf(r->arena, "%s.py", module)) : NULL);
	while (rest.len > 0) {
		const char *name = recipe_find(r, arena_str(r->arena, str_cut(&rest, '\n')),
					       "^(?:from|import) (\\w+)");
		if (name && !cstr_eq(name, directory) &&
		    (recipe_has(r, arena_printf(r->arena, "%s/%s.py", directory, name)) ||
		     recipe_has_code_in(r->request,
					arena_printf(r->arena, "%s/%s", directory, name))))
			return directory;
	}
	return NULL;
}

void recipe_python_add_packages(struct recipe *r, const char *packages,
				const struct recipe_image *image)
{
	AUTO_BUF struct buf names = BUF_INIT;
	struct dom *facts = dom_new(r->arena, DOM_MAP);
	for (struct str rest = str_of(packages); rest.len > 0;) {
		const char *name = arena_str(r->arena, str_cut(&rest, ' '));
		if (name[0] && !recipe_python_requires(r, name))
			buf_printf(&names, " %s", name);
	}
	dom_put_text(facts, "packages", buf_cstr(&names));
	dom_put_text(facts, "pip", image ? image->pip : "pip");
	dom_put_text(facts, "user", image && !strstr(image->pip, " run ") ? image->user : NULL);
	if (names.len > 0)
		recipe_add(r, "python-packages", facts);
}

/* ---- another server in the repository's own image ---- */

static const char *with_port(const struct recipe *r, const char *start, const char *port)
{
	const char *at = strstr(start, "$PORT");
	return at ? arena_printf(r->arena, "%.*s%s%s", (int)(at - start), start, port,
				 at + strlen("$PORT"))
		  : start;
}

struct recipe_swap recipe_python_swap(struct recipe *r, const struct recipe_image *image,
				      const char *command)
{
	const char *old =
		recipe_find(r, command, "^[^#]*corn .*?((?: +--reload(?:-\\w+[ =]\\S+)?)+)");
	if (old)
		return (struct recipe_swap){ old, "", "" };
	if (recipe_find(r, command, "^[^#]*(fastapi dev)"))
		return (struct recipe_swap){ "fastapi dev", "fastapi run", "" };
	const char *django = recipe_find(
		r, command,
		"^[^#]*?((?:python[\\d.]* +(?:-u +)?)?[\\w./]*manage\\.py runserver" ARGUMENTS ")");
	const char *script =
		recipe_find(r, command, "^[^#]*?(python[\\d.]* +(?:-u +)?[\\w./]+\\.py) *$");
	const char *start = django ? recipe_django_start(r) : start_of(r);
	old = django ? django
		     : recipe_find(r, command,
				   "^[^#]*?((?:python[\\d.]* +-m +)?flask (?:-" ARGUMENTS
				   " )?run" ARGUMENTS ")");
	if (!old && recipe_runs_flask(r->arena, r->request, script)) {
		old = script;
		start = recipe_python_for_production(r, script);
		start = start == script ? NULL : start;
	}
	if (!old || !start)
		return (struct recipe_swap){ 0 };
	const char *port = recipe_find(r, old, FIXED_PORT);
	port = port ? port : image->port ? image->port : django ? "8000" : "5000";
	const char *gunicorn = strstr(start, "gunicorn ");
	if (gunicorn)
		recipe_python_add_packages(r, "gunicorn", image);
	if (gunicorn && django && !strstr(django, " manage.py"))
		start = arena_printf(r->arena, "%s --chdir %s", start, image->home);
	return (struct recipe_swap){ old, arena_printf(r->arena, "%s ", with_port(r, start, port)),
				     "" };
}

/* ---- the recipe ---- */

/* The developer has made Flask-SQLAlchemy's tables by hand. A server's migrations run before each release. */
static const char *tables_of_flask(const struct recipe *r, const char *start)
{
	const char *target = recipe_find(
		r, start, "gunicorn.* ['\"]?([\\w.]+:[a-zA-Z_]\\w*(?:\\(\\))?)['\"]?( |$)");
	if (!target || recipe_find(r, start, "(runpy|flask |cd |--chdir|--pythonpath)") ||
	    recipe_has_release(r) || !recipe_first_hit(r, "SQLAlchemy(", "(= *SQLAlchemy\\()"))
		return "";
	if (!recipe_file_ending(r->request, "/alembic.ini"))
		return arena_printf(
			r->arena,
			"python -c \"import gunicorn.util; app = "
			"gunicorn.util.import_app('%s'); app.app_context().push(); "
			"db = app.extensions['sqlalchemy']; getattr(db, 'db', db).create_all()\" "
			"&& ",
			target);
	return recipe_has(r, "migrations/alembic.ini") &&
			       recipe_find_sqlite(r->arena, r->request) &&
			       !recipe_first_hit(r, "create_all", "(.)") &&
			       !recipe_file_ending(r->request, ".db")
		       ? arena_printf(r->arena, "FLASK_APP='%s' flask db upgrade && ", target)
		       : "";
}

/* A pinned Flask allows later releases of its own parts, with which it cannot be imported. */
static const char *limits_of_flask(const struct recipe *r)
{
	static const char *const parts[][2] = { { "werkzeug", "2" },
						{ "jinja2", "3" },
						{ "itsdangerous", "2" },
						{ "markupsafe", "2.1" } };
	const char *flask = release_of(r, recipe_read(r, "requirements.txt"), "flask"),
		   *limits = "";
	if (!flask || strverscmp(flask, "2.2.4") >= 0)
		return "";
	if (flask[0] == '2')
		return recipe_python_requires(r, "werkzeug") ? "" : " 'werkzeug<3'";
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (!recipe_python_requires(r, parts[i][0]))
			limits = arena_printf(r->arena, "%s '%s<%s'", limits, parts[i][0],
					      parts[i][1]);
	return limits;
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
	dom_put_text(facts, "limits",
		     cstr_eq(installer->file, "requirements.txt") ? limits_of_flask(r) : "");
	const char *django = recipe_django_start(r) ? recipe_django_directory(r->request) : NULL;
	const char *imports = django ? NULL : import_path_of(r, module_of(r));
	dom_put_text(facts, "libraries",
		     recipe_python_requires(r, "opencv-python") ? "libgl1 libglib2.0-0" : NULL);
	dom_put_text(facts, "assets", recipe_node_add_assets(r, false) ? "" : NULL);
	dom_put_text(facts, "imports", imports);
	if (django && django[0]) {
		r->home = arena_printf(r->arena, "/app/%.*s", (int)strlen(django) - 1, django);
		dom_put_text(facts, "home", r->web ? NULL : r->home);
		dom_put_text(facts, "imports", django);
	}
	recipe_add(r, "python", facts);
	recipe_python_add_packages(r,
				   arena_printf(r->arena, "%s %s", server ? server : "",
						django ? "django whitenoise" : ""),
				   NULL);
	recipe_add(r, "python-code", facts);
	const char *before = django ? recipe_django_add(r) : tables_of_flask(r, start);
	if (!django)
		recipe_keep_data(r);
	if (r->web && django && django[0] && before[0])
		before = arena_printf(r->arena, "(cd %s && %strue) && ", r->home, before);
	/* A stored variable would win over the image's. */
	const char *settings = strstr(buf_cstr(&r->text), "production_settings")
				       ? "export DJANGO_SETTINGS_MODULE=production_settings && "
				       : "";
	dom_put_text(facts, "start",
		     arena_printf(r->arena, "%s%s%s", settings,
				  strstr(start, "manage.py") ? "" : before,
				  recipe_command(r, start)));
	const char *port = recipe_find(r, start, FIXED_PORT);
	dom_put_text(facts, "port", port ? port : "8000");
	recipe_add(r, "server", facts);
	return 0;
}
