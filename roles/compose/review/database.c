/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A service's manifests name the driver of a database, and its code reads the variables that lead
 * there. If those lead nowhere, the remedy sets them: to the project's database, or to a new one.
 */
#include <ctype.h>

#include "net/dom_json.h"
#include "roles/compose/load/variables.h"
#include "roles/compose/review/review_int.h"

#define ANY_DATABASE "db database sql datasource jawsdb cleardb connection direct"
#define PYTHON       "requirements.txt pyproject.toml Pipfile"
#define PRISMA       "prisma/schema.prisma src/prisma/schema.prisma"
#define JAVA         "pom.xml build.gradle build.gradle.kts"
#define ACCOUNT      "app" /* the user and the database of a new server */
#define NAME_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define URL_LETTERS  NAME_LETTERS "-.~!*"
/* For code that was written for a hosted database. The image has this certificate. */
#define POSTGRES_WITH_TLS                                                                          \
	"postgres -c ssl=on -c ssl_cert_file=/etc/ssl/certs/ssl-cert-snakeoil.pem "                \
	"-c ssl_key_file=/etc/ssl/private/ssl-cert-snakeoil.key"
/* Transactions need a replica set, and that needs a key even for its only member. */
#define MONGO_AS_SET                                                                               \
	"[sh, -c, 'head -c 48 /dev/urandom | base64 | install -m 400 -o mongodb /dev/stdin "       \
	"/tmp/key && exec docker-entrypoint.sh mongod --replSet rs0 --keyFile /tmp/key']"
#define MONGO_BEGINS_SET                                                                           \
	"healthcheck: {test: 'mongosh --quiet -u " ACCOUNT " -p \"$$MONGO_INITDB_ROOT_PASSWORD\" " \
	"--eval \"db.hello().setName || rs.initiate({_id: ''rs0'', members: [{_id: 0, host: "      \
	"''localhost''}]}); quit(db.hello().isWritablePrimary ? 0 : 1)\"'"
#define DRIVER_CALLS "ongoose.connect(|MongoClient(|create_engine(|connectionString"
#define ADDRESS_READ "(?:[ct]\\(|engine\\(|String: )[\\w.]*env\\w*(?:\\.get)?\\W+([A-Z]\\w+)"
#define NO_DATABASE  "test testing shadow storage blob bus insights smtp mail amqp rabbitmq"
#define READ_VARIABLES                                                                             \
	"let it read DB_HOST, DB_USER, DB_PASSWORD and DB_NAME, or DATABASE_URL, and the next "    \
	"push offers a database"
#define CONNECTS                                                                                   \
	"mongodb://|mongodb+srv://|mysqli_connect|new mysqli|new PDO|createConnection|createPool|" \
	"new Pool|new Sequelize|connector.connect|psycopg2.connect|pymysql.connect"

enum database_part { DB_URL, DB_HOST, DB_PORT, DB_USER, DB_PASSWORD, DB_NAME, DB_PARTS };
enum { POSTGRES, MYSQL, MONGO, REDIS };

/* clang-format off */
static const char *const endings[DB_PARTS] = {
	"URL URI DSN STRING CONN CONNECT", "HOST HOSTNAME SERVER", "PORT", "USER USERNAME", "PASSWORD PASS PWD PW", "NAME DATABASE DB",
};

static const struct database_kind {
	const char *title, *words, *images; /* words are of variables and of a URL's scheme */
	const char *scheme, *port, *laravel;
	const char *user, *password, *name; /* the variables of its images; a new one gets the first */
	const char *image, *directory, *more;
} kinds[] = {
	[POSTGRES] = { "PostgreSQL", "postgres postgresql pg pgsql", "postgres postgis pgvector", "postgresql", "5432", "pgsql",
		       "POSTGRES_USER", "POSTGRES_PASSWORD", "POSTGRES_DB",
		       "postgres:17", "/var/lib/postgresql/data", "healthcheck: {test: pg_isready -h 127.0.0.1 -U " ACCOUNT },
	[MYSQL]    = { "MariaDB", "mysql mariadb", "mysql mariadb", "mysql", "3306", "mysql",
		       "MYSQL_USER MARIADB_USER", "MYSQL_PASSWORD MARIADB_PASSWORD", "MYSQL_DATABASE MARIADB_DATABASE",
		       "mariadb:11.4", "/var/lib/mysql", "healthcheck: {test: mariadb-admin ping -h 127.0.0.1" },
	[MONGO]    = { "MongoDB", "mongo mongodb mongolab atlas", "mongo", "mongodb", "27017", "mongodb",
		       "MONGO_INITDB_ROOT_USERNAME", "MONGO_INITDB_ROOT_PASSWORD", "MONGO_INITDB_DATABASE",
		       "mongo:7", "/data/db", "healthcheck: {test: mongosh --quiet --eval 1" },
	[REDIS]    = { "Redis", "redis redistogo rediscloud", "redis valkey", "redis", "6379", NULL, "", "", "",
		       "redis:7", "/data", "healthcheck: {test: redis-cli ping" },
};

/* The first row of each family counts. A row with `if_read` is too weak for a warning of its own. */
static const struct database_driver {
	const char *files, *texts;
	int kind;
	const char *scheme, *query; /* of a URL, if not the kind's */
	bool if_read;
} drivers[] = {
	{ PRISMA,                 "\"postgresql\"",                POSTGRES, .scheme = NULL },
	{ PRISMA,                 "\"mysql\"",                     MYSQL,    .scheme = NULL },
	{ PRISMA,                 "\"mongodb\"",                   MONGO,    .scheme = NULL },
	{ "package.json",         "\"pg\" \"pg-promise\" \"postgres\" \"@neondatabase/", POSTGRES, .scheme = NULL },
	{ "package.json",         "\"mysql\" \"mysql2\" \"mariadb\"", MYSQL,  .scheme = NULL },
	{ "package.json",         "\"mongoose\" \"mongodb\"",      MONGO,    .scheme = NULL },
	{ "package.json",         "\"redis\" \"ioredis\"",         REDIS,    .if_read = true },
	{ PYTHON,                 "psycopg2",                      POSTGRES, .scheme = NULL },
	{ PYTHON,                 "asyncpg",                       POSTGRES, .scheme = "postgresql+asyncpg" },
	{ PYTHON,                 "psycopg",                       POSTGRES, .scheme = "postgresql+psycopg" },
	{ PYTHON,                 "mysqlclient mysqldb",           MYSQL,    .scheme = NULL },
	{ PYTHON,                 "pymysql",                       MYSQL,    .scheme = "mysql+pymysql" },
	{ PYTHON,                 "mysql-connector",               MYSQL,    .scheme = "mysql+mysqlconnector" },
	{ PYTHON,                 "pymongo mongoengine motor",     MONGO,    .scheme = NULL },
	{ PYTHON,                 "redis",                         REDIS,    .if_read = true },
	{ JAVA,                   "data-mongodb",                  MONGO,    .scheme = NULL },
	{ JAVA,                   "org.postgresql",                POSTGRES, .scheme = "jdbc:postgresql" },
	{ JAVA,                   "mysql-connector",               MYSQL,    .scheme = "jdbc:mysql" },
	{ JAVA,                   "mariadb-java",                  MYSQL,    .scheme = "jdbc:mariadb" },
	{ "go.mod",               "/jackc/pgx /lib/pq /driver/postgres", POSTGRES, .query = "?sslmode=disable" },
	{ "go.mod",               "/go-sql-driver/mysql",          MYSQL,    .scheme = "" },
	{ "go.mod",               "/mongo-driver",                 MONGO,    .scheme = NULL },
	{ "config/database.yml",  "postgresql",                    POSTGRES, .scheme = NULL },
	{ "mix.exs",              ":postgrex",                     POSTGRES, .scheme = NULL },
	{ "Cargo.toml",           "\"postgres\"",                  POSTGRES, .scheme = NULL },
	{ ".env.example .env",    "DB_CONNECTION=pgsql \nDATABASE_URL=\"postgres DB_PORT=5432", POSTGRES, .if_read = true },
	{ "composer.json index.php public/index.php", "require <?", MYSQL,   .if_read = true },
};
/* clang-format on */

/* ---- names of variables ---- */

/* DB_PARTS if the name is of no such database. `is_main`: a name such as DB_HOST means this one. */
static enum database_part part_of(const char *name, const struct database_kind *kind, bool is_main)
{
	char stem[64];
	for (const struct database_kind *other = kinds; other < kinds + ARRAY_LEN(kinds); other++)
		if (other != kind && review_text_mentions(name, other->words))
			return DB_PARTS;
	for (int part = 0; part < DB_PARTS && !review_text_mentions(name, NO_DATABASE); part++)
		for (struct str rest = str_of(endings[part]); rest.p;) {
			const struct str ending = str_cut(&rest, ' ');
			if (!str_ends(str_of(name), ending))
				continue;
			struct str start = str_n(name, strlen(name) - ending.len);
			start.len -= str_ends(start, STR("_"));
			if (!str_put(stem, sizeof(stem),
				     str_from(start, (size_t)(str_rfind(start, '_') + 1))))
				continue;
			if (review_text_mentions(stem, kind->words) ||
			    (review_text_mentions(stem, ANY_DATABASE) &&
			     (is_main || review_text_mentions(name, kind->words))))
				return (enum database_part)part;
		}
	return DB_PARTS;
}

const char *review_database_default(const char *name)
{
	for (int i = POSTGRES; i <= MONGO; i++) {
		const enum database_part part = part_of(name, &kinds[i], true);
		if (part == DB_USER || part == DB_NAME ||
		    review_is_one_of(name, "MONGO_INITDB_ROOT_USERNAME MINIO_ROOT_USER"))
			return ACCOUNT;
		if (part == DB_PORT && review_text_mentions(name, kinds[i].words))
			return kinds[i].port;
	}
	return NULL;
}

/* A developer's own machine, or an example's blank. */
static bool leads_nowhere(const char *value)
{
	char host[64];
	const char *at = strstr(value, "://") ? strstr(value, "://") + strlen("://") : value;
	at = strrchr(at, '@') ? strrchr(at, '@') + 1 : at;
	if (!str_put(host, sizeof(host), str_n(at, strcspn(at, ":/?"))))
		return false;
	return !host[0] || review_text_mentions(host, REVIEW_LOCAL " your example") ||
	       strpbrk(host, "<*") || strstr(value, ":<") || strcasecmp(host, "host") == 0 ||
	       strcasecmp(host, "hostname") == 0;
}

/* Any other server of an example is its author's, or made up. */
static bool names_service(const struct review *r, const char *example)
{
	dom_each(review_services_of(r), service)
		if (review_text_mentions(
			    strrchr(example, '@') ? strrchr(example, '@') : example,
			    arena_printf(r->arena, "%s %s", service->key,
					 dom_text(service, "container_name", service->key))) &&
		    review_runs_store(r, service))
			return !leads_nowhere(example);
	return !r->compose->model || strchr(example, '$') || strstr(example, "file:");
}

bool review_is_dead_setting(const struct review *r, const char *name, const char *example)
{
	bool has_server = !r->compose->model || !example;
	dom_each(review_services_of(r), service) {
		has_server |= review_is_store(service);
		/* The Compose file's default is the place in a volume. */
		if (review_mentions(dom_find(dom_find(service, "environment"), name),
				    "sqlite sqlite3") &&
		    dom_find(service, "volumes"))
			return true;
	}
	for (int i = POSTGRES;
	     example && !strstr(example, "sqlite") && !strstr(example, ".db") && i <= MONGO; i++) {
		const enum database_part part = part_of(name, &kinds[i], true);
		if (part <= DB_HOST ? !names_service(r, example) : part != DB_PARTS && !has_server)
			return part <= DB_HOST || !dom_find(r->compose->unset, name);
	}
	return false;
}

bool review_has_sql_server(const struct dom *service)
{
	dom_each(dom_find(service, "environment"), variable)
		if ((part_of(variable->key, &kinds[POSTGRES], true) <= DB_HOST ||
		     part_of(variable->key, &kinds[MYSQL], true) <= DB_HOST) &&
		    !leads_nowhere(dom_text(variable, "", "")) &&
		    !review_mentions(variable, "sqlite file mongodb") &&
		    !str_ends(str_of(dom_text(variable, "", "")), STR(".db")))
			return true;
	return false;
}

const char *review_laravel_connection(const struct review *r)
{
	dom_each(review_services_of(r), service)
		for (int i = POSTGRES; i <= MYSQL; i++)
			if (review_is_store(service) &&
			    review_runs_one_of(service, kinds[i].images))
				return kinds[i].laravel;
	return "sqlite";
}

/* ---- one service and one kind ---- */

struct database_need {
	const struct review *review;
	const struct dom *service;
	const struct database_driver *driver;
	const struct database_kind *kind;
	const char *context, *file;
	bool is_main;
	struct dom *names;         /* that the service reads or has */
	const struct dom *server;  /* the project's only service of this kind, or NULL */
	struct recipe_login login; /* that no variable can change */
	const char *address;       /* the variable that the code passes to the driver, or NULL */
};

/* A variable with any name is the address if the driver gets it, or if it has such a URL. */
static enum database_part part_in(const struct database_need *n, const char *name)
{
	const char *value = dom_text(dom_find(dom_find(n->service, "environment"), name), "", "");
	const char *scheme = arena_str(n->review->arena, str_n(value, strcspn(value, ":")));
	const bool is_url = strstr(value, "://") && review_text_mentions(scheme, n->kind->words);
	return cstr_eq(name, n->address) || (is_url && !review_text_mentions(name, NO_DATABASE))
		       ? DB_URL
		       : part_of(name, n->kind, n->is_main);
}

static const struct dom *variable_in(const struct review *r, const struct dom *service,
				     const char *names)
{
	for (struct str rest = str_of(names); rest.p;) {
		const struct dom *found = dom_find(dom_find(service, "environment"),
						   arena_str(r->arena, str_cut(&rest, ' ')));
		if (dom_text(found, "", "")[0])
			return found;
	}
	return NULL;
}

/* MySQL's images have no other user than root, unless they are told one. */
static const struct dom *password_of(const struct database_need *n, const char **out_user)
{
	const struct dom *password = variable_in(n->review, n->server, n->kind->password);
	const struct dom *user = variable_in(n->review, n->server, n->kind->user);
	if (n->kind == &kinds[MYSQL] && !(password && user)) {
		*out_user = "root";
		return variable_in(n->review, n->server,
				   "MYSQL_ROOT_PASSWORD MARIADB_ROOT_PASSWORD");
	}
	*out_user = user                          ? review_expression(n->review, user)
		    : n->kind == &kinds[POSTGRES] ? "postgres"
						  : "";
	return password;
}

static bool lacks_password(const struct database_need *n)
{
	bool has_other_way = n->kind >= &kinds[MONGO];
	dom_each(dom_find(n->server, "environment"), variable)
		has_other_way |= review_text_mentions(variable->key, "file method empty");
	return !has_other_way && !password_of(n, &(const char *){ NULL });
}

static const struct dom *search_code(const struct database_need *n, const char *words,
				     const char *regex)
{
	const struct recipe_request code = review_code_of(n->review, n->service);
	return recipe_search(n->review->arena, &code, words, regex)->first;
}

static bool is_replica_set(const struct database_need *n)
{
	return n->kind == &kinds[MONGO] && !n->server && !n->login.file &&
	       (cstr_eq(n->driver->files, PRISMA) ||
		search_code(n, "Transaction(|_transaction(", "((start|with)_?[tT]ransaction)"));
}

/* In postgres://postgres:postgres@localhost, that word is no host. */
static bool code_names_server(const struct database_need *n)
{
	const char *names[] = { n->server->key,
				dom_text(n->server, "container_name", n->server->key) };
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		for (const struct dom *hit = search_code(
			     n,
			     arena_printf(n->review->arena,
					  "//%s:|//%s/|@%s|:%s}|host=%s|host: %s|'%s'|\"%s\"",
					  names[i], names[i], names[i], names[i], names[i],
					  names[i], names[i], names[i]),
			     "(//|@|[hH]ost|HOST|[sS]erver)");
		     hit; hit = hit->next)
			if (!strstr(dom_text(hit, "line", ""), "@localhost"))
				return true;
	return false;
}

/* Whether a file has this URL under one name, and Node code reads it only under another. */
static bool is_left_over(const struct database_need *n, const struct dom *variable)
{
	const struct dom *read = review_names_of(n->review, n->service);
	bool reads_other = false;
	dom_each(read, name)
		reads_other |= part_of(name->key, n->kind, n->is_main) == DB_URL &&
			       !variable_in(n->review, n->service, name->key);
	return reads_other && n->review->is_dockerfile && cstr_eq(n->file, "package.json") &&
	       strstr(variable->text, "://") && !(variable->marks & COMPOSE_OF_STORED) &&
	       !dom_find(read, variable->key);
}

static bool is_connected(const struct database_need *n)
{
	const char *secret = dom_text(password_of(n, &(const char *){ NULL }), "", "");
	bool is_new = cstr_starts(secret, REVIEW_GENERATED);
	bool has_place = false, has_dead_place = false, has_secret = false, is_local = false;
	dom_each(dom_find(n->service, "environment"), variable) {
		const char *value = dom_text(variable, "", "");
		const enum database_part part = part_in(n, variable->key);
		const bool is_place =
			part <= DB_HOST ||
			(strstr(value, "://") && review_text_mentions(value, n->kind->words));
		is_new |= part == DB_PASSWORD && cstr_starts(value, REVIEW_GENERATED);
		has_place |= is_place && !leads_nowhere(value) && !is_left_over(n, variable);
		has_dead_place |= part <= DB_HOST && leads_nowhere(value);
		is_local |= is_place && n->server && review_text_mentions(value, n->server->key);
		has_secret |= (is_place || part == DB_PASSWORD) && strstr(value, secret);
	}
	if (has_place)
		return !is_local || !((is_new && !has_secret) || lacks_password(n));
	return n->server && !has_dead_place && !is_new && !lacks_password(n) &&
	       code_names_server(n);
}

/* ---- the remedy ---- */

static const char *first_word(const struct review *r, const char *words)
{
	return arena_str(r->arena, str_n(words, strcspn(words, " ")));
}

static const char *generate_password(const struct review *r, struct dom *remedy, const char *server)
{
	char *name = arena_printf(r->arena, "%s_SERVICE_PASSWORD", server);
	for (char *at = name; *at; at++)
		*at = isalnum((unsigned char)*at) ? (char)toupper((unsigned char)*at) : '_';
	review_edit(remedy, "--generate", "%s", name);
	return arena_printf(r->arena, "${%s:?}", name);
}

/* The variables of a new server. It gets the code's fixed login, or else a generated one. */
static const char *describe_login(const struct database_need *n, const struct review_schema *schema,
				  struct dom *remedy, const char **values)
{
	const struct review *r = n->review;
	const struct database_kind *kind = n->kind;
	const struct recipe_login *login = &n->login;
	if (!kind->password[0] || login->is_mongo)
		return "";
	struct dom *all = dom_new(r->arena, DOM_MAP);
	const bool is_mysql = kind == &kinds[MYSQL];
	values[DB_USER] = login->file                   ? login->user
			  : schema->owner[0]            ? schema->owner
			  : schema->creates && is_mysql ? "root"
							: ACCOUNT;
	values[DB_NAME] = login->file ? login->name : schema->name[0] ? schema->name : ACCOUNT;
	values[DB_PASSWORD] =
		login->file ? login->password : generate_password(r, remedy, values[DB_HOST]);
	const bool is_root = is_mysql && cstr_eq(values[DB_USER], "root");
	dom_put_text(all, first_word(r, kind->user), is_root ? NULL : values[DB_USER]);
	dom_put_text(all, first_word(r, kind->name),
		     !schema->creates ? values[DB_NAME]
		     : is_mysql       ? NULL
				      : "postgres");
	if (values[DB_PASSWORD][0])
		dom_put_text(all, is_root ? "MYSQL_ROOT_PASSWORD" : first_word(r, kind->password),
			     values[DB_PASSWORD]);
	else if (is_mysql)
		dom_put_text(all, "MYSQL_ALLOW_EMPTY_PASSWORD", "yes");
	else
		dom_put_text(all, "POSTGRES_HOST_AUTH_METHOD", "trust");
	if (is_mysql && !is_root)
		dom_put_text(all, "MYSQL_ROOT_PASSWORD",
			     generate_password(r, remedy, values[DB_HOST]));
	return arena_printf(r->arena, "environment: %s, ", dom_json_text(r->arena, all));
}

static void add_server(const struct database_need *n, struct dom *remedy, const char **values)
{
	const struct review *r = n->review;
	const struct database_kind *kind = n->kind;
	const char *name = values[DB_HOST];
	const bool wants_tls = kind == &kinds[POSTGRES] &&
			       search_code(n, "rejectUnauthorized|ssl",
					   "(rejectUnauthorized|ssl\\w*\\W+(require|True))");
	const bool is_set = is_replica_set(n);
	struct review_schema schema = { .name = "", .owner = "" };
	if (kind <= &kinds[MYSQL])
		schema = review_find_schema(r, n->service, kind == &kinds[MYSQL], n->login.name,
					    !n->login.file || cstr_eq(n->login.user, "root"));
	const char *variables = describe_login(n, &schema, remedy, values);
	review_edit(remedy, "--set", "volumes.%s-data={}", name);
	review_edit(remedy, "--set",
		    "%s={image: \"%s\", %s%svolumes: [\"%s-data:%s\"], %s, start_period: 2m}, "
		    "restart: unless-stopped}",
		    name, kind->image,
		    wants_tls ? "command: " POSTGRES_WITH_TLS ", "
		    : is_set  ? "command: " MONGO_AS_SET ", "
			      : "",
		    variables, name, kind->directory, is_set ? MONGO_BEGINS_SET : kind->more);
	if (!schema.paths)
		return;
	review_mount_schema(remedy, name, &schema);
	dom_put_text(remedy, "effect",
		     arena_printf(r->arena, "%s; %s creates its tables",
				  dom_text(remedy, "effect", ""),
				  review_describe_schema(r, &schema)));
}

/* Returns false if a value could not be written down. */
static bool use_server(const struct database_need *n, struct dom *remedy, const char **values)
{
	const struct review *r = n->review;
	const struct dom *password = password_of(n, &values[DB_USER]);
	const struct dom *name = variable_in(r, n->server, n->kind->name);
	const bool is_mysql = n->kind == &kinds[MYSQL];
	values[DB_PASSWORD] = password ? review_expression(r, password) : "";
	values[DB_NAME] = name                          ? review_expression(r, name)
			  : n->kind == &kinds[POSTGRES] ? values[DB_USER]
			  : n->kind == &kinds[REDIS]    ? ""
							: ACCOUNT;
	if (is_mysql && !name)
		review_set_variable(remedy, n->server->key, "MYSQL_DATABASE", ACCOUNT);
	if (lacks_password(n)) {
		values[DB_PASSWORD] = generate_password(r, remedy, n->server->key);
		review_set_variable(remedy, n->server->key,
				    is_mysql ? "MYSQL_ROOT_PASSWORD" : n->kind->password,
				    values[DB_PASSWORD]);
	}
	return values[DB_USER] && values[DB_PASSWORD] && values[DB_NAME] &&
	       !review_mentions(dom_find(n->server, "command"), "requirepass") &&
	       (!password || !password->text[strspn(password->text, URL_LETTERS)]);
}

static bool has_text(const struct review *r, const char *context, const char *files,
		     const char *texts, const char **out_file)
{
	for (struct str names = str_of(files); names.p;) {
		*out_file = arena_str(r->arena, str_cut(&names, ' '));
		const char *content = review_read_in(r, context, *out_file);
		for (struct str rest = str_of(texts); content[0] && rest.p;)
			if (strcasestr(content, arena_str(r->arena, str_cut(&rest, ' '))))
				return true;
	}
	return false;
}

/* NULL if the driver takes none. Only SQLAlchemy wants the driver's name in the scheme. */
static const char *url_of(const struct database_need *n, const char *name, const char **values)
{
	struct arena *a = n->review->arena;
	const char *scheme = n->driver->scheme ? n->driver->scheme : n->kind->scheme;
	const char *given = dom_text(dom_find(dom_find(n->service, "environment"), name), "", "");
	if (strchr(scheme, '+') && !has_text(n->review, n->context, PYTHON, "sqlalchemy sqlmodel",
					     &(const char *){ NULL }))
		scheme = n->kind->scheme;
	if (strstr(given, "://") && cstr_starts(given, first_word(n->review, n->kind->words)))
		scheme = arena_str(a, str_n(given, strcspn(given, ":")));
	const bool has_login = values[DB_USER][0] && !cstr_starts(scheme, "jdbc:");
	const char *login =
		has_login ? arena_printf(a, "%s:%s@", values[DB_USER], values[DB_PASSWORD]) : "";
	if (!scheme[0])
		return NULL;
	return arena_printf(a, "%s://%s%s:%s/%s%s", scheme, login, values[DB_HOST], values[DB_PORT],
			    values[DB_NAME][0] ? values[DB_NAME] : "0",
			    n->driver->query    ? n->driver->query
			    : is_replica_set(n) ? "?authSource=admin&directConnection=true"
			    : has_login && n->kind == &kinds[MONGO] ? "?authSource=admin"
								    : "");
}

/* A variable that the project lacks stays open, so that a value that is stored later wins. */
static void set_variable(const struct database_need *n, struct dom *remedy, const char *name,
			 const char *value)
{
	const struct review *r = n->review;
	if (value && value[0])
		review_set_variable(remedy, n->service->key, name,
				    dom_text(dom_find(r->compose->variables, name), "", "")[0]
					    ? value
					    : arena_printf(r->arena, "${%s:-%s}", name, value));
}

static void offer_database(const struct database_need *n, struct dom *finding)
{
	const struct review *r = n->review;
	const char *service = n->service->key;
	const char *host = n->server ? n->server->key
			   : n->is_main && !dom_find(review_services_of(r), "db")
				   ? "db"
				   : first_word(r, n->kind->words);
	const char *values[DB_PARTS] = { NULL, host, n->kind->port, "", "", "" };
	if (!n->server && dom_find(review_services_of(r), host))
		return;
	struct dom *remedy =
		n->server ? review_remedy(finding, "connect %s to the service %s", service, host)
			  : review_remedy(finding,
					  "add an empty %s as the service %s, and connect %s to it",
					  n->kind->title, host, service);
	if (!n->server) {
		add_server(n, remedy, values);
	} else if (!use_server(n, remedy, values)) {
		dom_remove(dom_find(finding, "remedies"), remedy);
		return;
	}
	if (n->login.file) {
		dom_put_bool(remedy, "keepsProgram", true);
		review_set_dockerfile(remedy, n->service,
				      recipe_replace_localhost(
					      r->arena, review_image_of(r, n->service).dockerfile,
					      &n->login, host));
		dom_put_text(remedy, "effect",
			     arena_printf(r->arena,
					  "%s. The build replaces localhost in the code, and the "
					  "login is that of %s",
					  dom_text(remedy, "effect", ""), n->login.file));
	}
	dom_each(n->names, name) {
		const enum database_part part = part_in(n, name->key);
		if (part != DB_PARTS)
			set_variable(n, remedy, name->key,
				     part == DB_URL ? url_of(n, name->key, values) : values[part]);
	}
	if (n->is_main && dom_find(n->names, "DB_CONNECTION"))
		set_variable(n, remedy, "DB_CONNECTION", n->kind->laravel);
	if (!dom_find(dom_find(n->service, "depends_on"), host))
		review_edit(remedy, "--set", "%s.depends_on.%s.condition=%s", service, host,
			    !n->server || dom_find(n->server, "healthcheck") ? "service_healthy"
									     : "service_started");
}

/* ---- the review ---- */

/* Whether the server has the login, or can be made with it. */
static bool takes_login(const struct database_need *n, const struct recipe_login *login)
{
	const char *user = NULL;
	const struct dom *password = n->server ? password_of(n, &user) : NULL;
	if (n->kind == &kinds[REDIS] || login->is_mongo != (n->kind == &kinds[MONGO]))
		return false;
	if (login->is_mongo)
		return !password;
	if (!n->server)
		return login->password[0] || n->kind != &kinds[MYSQL] ||
		       cstr_eq(login->user, "root");
	if (cstr_eq(login->user, "root"))
		password = variable_in(n->review, n->server,
				       "MYSQL_ROOT_PASSWORD MARIADB_ROOT_PASSWORD");
	return cstr_eq(dom_text(password, "", NULL), login->password);
}

/* Returns whether the code has a fixed login on localhost. */
static bool check_login(struct database_need *n, bool is_read)
{
	const struct review *r = n->review;
	const struct recipe_request code = review_code_of(r, n->service);
	const struct review_image image = review_image_of(r, n->service);
	const struct recipe_login login = recipe_find_login(r->arena, &code);
	if (!login.file || recipe_django_directory(&code) || image.builder != n->service ||
	    !str_is_text(image.dockerfile) || !takes_login(n, &login))
		return false;
	/* Such a file has only a default. */
	const char *text = review_read_in(r, code.top, login.file);
	if ((is_read || n->server) &&
	    (strcasestr(text, "env") || strstr(text, "Settings") || strstr(text, "config(")))
		return false;
	if (recipe_replaces_localhost(image.dockerfile))
		return true;
	struct dom *finding = review_find(
		r, NULL, "%s connects to a database on localhost, where none runs", login.file);
	dom_put_text(finding, "otherwise", READ_VARIABLES);
	n->login = login;
	offer_database(n, finding);
	return true;
}

static void check_need(struct database_need *n)
{
	const struct review *r = n->review;
	bool is_read = false;
	n->address = n->is_main ? dom_text(search_code(n, DRIVER_CALLS, ADDRESS_READ), "text", NULL)
				: NULL;
	dom_each(review_services_of(r), other)
		if (review_runs_store(r, other) &&
		    review_text_mentions(review_base_of(r, other), n->kind->images)) {
			if (n->server)
				return; /* their author has connected them */
			n->server = other;
		}
	dom_each(n->names, name)
		is_read |= part_in(n, name->key) <= DB_HOST;
	if (n->server && n->kind <= &kinds[MYSQL])
		review_tables(r, n->service, n->server, n->kind == &kinds[MYSQL],
			      dom_text(variable_in(r, n->server, n->kind->name), "", NULL));
	if (check_login(n, is_read) || is_connected(n) ||
	    (!is_read && (n->server || !r->is_dockerfile)))
		return;
	const struct dom *fixed =
		is_read || n->kind == &kinds[REDIS]
			? NULL
			: search_code(n, CONNECTS,
				      "(mongodb|mysql|new Pool|create|Sequelize|connect)");
	if (fixed)
		review_find(r, NULL,
			    "%s connects to a database whose address no variable can change, and "
			    "none runs on localhost; " READ_VARIABLES,
			    dom_text(fixed, "file", ""));
	if (fixed || (!is_read && n->driver->if_read))
		return;
	struct dom *finding =
		review_find(r, NULL, "%s suggests %s, and no variable of %s leads to one", n->file,
			    n->kind == &kinds[MYSQL] ? "MySQL" : n->kind->title, n->service->key);
	dom_put_text(
		finding, "otherwise",
		"if it needs one, store its address, or add it as a service as `dcos-node help "
		"git-production` shows");
	/* Neon's driver speaks only to Neon. */
	if (is_read && !strstr(review_read_in(r, n->context, "package.json"), "@neondatabase/"))
		offer_database(n, finding);
}

static bool chooses_sqlite(const struct review *r, const struct dom *service, const char *context)
{
	const char *chosen = dom_text(service, "environment.DB_CONNECTION", NULL);
	if (chosen)
		return cstr_eq(chosen, "sqlite");
	const char *url = dom_text(service, "environment.DATABASE_URL", "");
	return (cstr_starts(url, "sqlite") && dom_find(service, "volumes")) ||
	       strstr(review_read_in(r, context, ".env.example"), "\nDB_CONNECTION=sqlite") ||
	       strstr(dom_text(service, "build.dockerfile_inline", ""), "/sqlite/db.sqlite3");
}

/* An application may keep its server's packages in a directory of its image's context. */
static const char *packages_of(const struct review *r, const char *context)
{
	dom_each(dom_find(r->index, "files"), file) {
		if (!review_is_within(file->text, context) ||
		    !review_is_one_of(strrchr(file->text, '/') + 1, REVIEW_MANIFESTS))
			continue;
		const char *directory = compose_path(r->compose, file->text, "..");
		bool is_own = !cstr_eq(directory, context) &&
			      recipe_names_server(strrchr(directory, '/'));
		dom_each(review_services_of(r), other)
			is_own &= !cstr_eq(review_image_of(r, other).code, directory);
		if (is_own)
			return directory;
	}
	return context;
}

/* Since version 18, the image keeps its data elsewhere, and ends if it finds a mount at the old place. */
static void check_layout(const struct review *r, const struct dom *service)
{
	const char *image = dom_text(service, "image", "");
	const char *target = kinds[POSTGRES].directory;
	const bool is_alpine = cstr_eq(image, "postgres:alpine");
	const bool is_chosen =
		cstr_starts(image, "postgres:") && strtoul(strchr(image, ':') + 1, NULL, 10) >= 18;
	if ((!review_is_one_of(image, "postgres postgres:latest") && !is_alpine && !is_chosen) ||
	    dom_at(service, "environment.PGDATA"))
		return;
	dom_each(dom_find(service, "volumes"), mount) {
		if (!cstr_eq(compose_path(r->compose, "/", dom_text(mount, "target", "")), target))
			continue;
		struct dom *finding = review_find(
			r, service, "%s runs the newest PostgreSQL, which refuses a volume at %s",
			service->key, target);
		struct dom *remedy = review_remedy(
			finding, is_chosen ? "set PGDATA of %s" : "run postgres:17 in %s",
			service->key);
		if (is_chosen)
			review_set_variable(remedy, service->key, "PGDATA", target);
		else
			review_edit(remedy, "--set", "%s.image=%s%s", service->key,
				    kinds[POSTGRES].image, is_alpine ? "-alpine" : "");
	}
}

static void check_service(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	check_layout(r, service);
	if (!image.builder || review_runs_store(r, service) || review_serves_files(r, service) ||
	    dom_at(service, "x-dcos.packages") || chooses_sqlite(r, service, image.code))
		return;
	dom_each(review_text_mentions(service->key, "frontend client ui") ? review_services_of(r)
									  : NULL,
		 other)
		if (other != service && review_image_of(r, other).builder &&
		    review_is_within(review_image_of(r, other).code, image.code))
			return; /* the packages are the other one's */
	struct dom *names = review_names_of(r, service);
	dom_each(dom_find(service, "environment"), variable)
		dom_put_bool(names, variable->key, true);
	const char *inner = packages_of(r, image.code);
	bool has_family[ARRAY_LEN(kinds)] = { false }, has_main = false;
	for (const struct database_driver *d = drivers; d < drivers + ARRAY_LEN(drivers); d++) {
		struct database_need n = { r,
					   service,
					   d,
					   &kinds[d->kind],
					   image.code,
					   .is_main = !has_main && d->kind != REDIS,
					   .names = names };
		bool *is_done = &has_family[d->kind == MYSQL ? POSTGRES : d->kind];
		if (!has_text(r, n.context, d->files, d->texts, &n.file))
			n.context = inner;
		if (*is_done || !has_text(r, n.context, d->files, d->texts, &n.file))
			continue;
		*is_done = true;
		has_main |= n.is_main;
		check_need(&n);
	}
}

void review_databases(const struct review *r)
{
	dom_each(review_services_of(r), service)
		check_service(r, service);
}
