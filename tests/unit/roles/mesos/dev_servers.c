/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/dev_servers.h"

#include "tests/lib/test.h"

TEST(dev_servers, are_found_in_commands_and_scripts)
{
	static const char *const commands[] = {
		"#!/bin/sh\r\nexec python manage.py runserver 0.0.0.0:80\r\n",
		"[\"flask\", \"--app\", \"a\", \"run\"]",
		"fastapi dev",
		"uvicorn a:b --reload",
		"php artisan serve",
		"php -S 0.0.0.0:80",
		"node /app/.bin/nodemon a.js",
		"tsnd a.ts",
		"nest start --watch",
		"next dev",
		"nuxi dev",
		"astro dev",
		"vite",
		"tsc && vite --host",
		"craco start",
		"ng serve",
		"vue-cli-service serve",
		"webpack serve",
		"mkdocs serve",
	};
	for (size_t i = 0; i < ARRAY_LEN(commands); i++)
		if (!dev_server_in(commands[i]))
			EQ_STR(commands[i], "a server for development");
}

TEST(dev_servers, are_not_found_in_builds_comments_or_similar_names)
{
	static const char *const commands[] = {
		"",       "vite build",  "next start", "gunicorn a:b", "# manage.py runserver",
		"invite", "spring serve"
	};
	for (size_t i = 0; i < ARRAY_LEN(commands); i++)
		if (dev_server_in(commands[i]))
			EQ_STR(commands[i], "a server for production");
}
