/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/scripts.h"

#include <arpa/inet.h>
#include <sys/stat.h>

#include "net/base/time.h"
#include "net/json.h"
#include "roles/node/node.h"
#include "roles/node/machine/program_output.h"

#define PUBLIC_IP_US (10 * SEC)      /* most scripts ask a server, which may be out of reach */
#define QUOTED_MAX   200

const char *script_choose(const char *given, const char *installed)
{
	const char *script = given ? given : installed;
	struct stat st;
	if (shell_files_is_default(script))
		return NULL;
	if (stat(script, &st) != 0)
		return given;                    /* running it reports the error */
	return st.st_size > 0 ? script : NULL;
}

int script_copy(const char *script, const char *to, int mode, struct err *e)
{
	AUTO_FREE char *text = NULL;
	if (file_read(script, &text, NULL) == 0 && strstr(text, "\r\n") && cstr_starts(text_to_unix(text), "#!"))
		return file_write_text(to, mode, text, e);
	return file_copy(script, to, mode, e);
}

/* Make an executable copy. The installed script is replaced only after the new one has worked. */
static int copy_script(const char *script, char **out_copy, struct err *e)
{
	*out_copy = xasprintf("/opt/dcos_detect.%d", (int)getpid());
	int rc = node_mkdirs("/opt", 0755, e);
	return rc == 0 ? script_copy(script, *out_copy, 0700, e) : rc;
}

int script_run(const char *name, const char *script, struct buf *out, struct err *e)
{
	AUTO_FREE char *copy = NULL;
	int rc = copy_script(script, &copy, e);
	if (rc != 0)
		return rc;
	int status = program_run((const char *[]){ copy, NULL }, STR(""), out, e);
	(void)unlink(copy);
	if (status >= 0)
		return status;
	return err_set(e, E_INVALID, "the %s script does not start; its first line has to name a "
		       "shell: #!/bin/sh", name);
}

char *script_public_ip(const char *script)
{
	AUTO_FREE char *copy = NULL;
	AUTO_BUF struct buf said = BUF_INIT;
	struct err e = { 0 };
	struct in_addr in;
	int status = -1;
	if (copy_script(script, &copy, &e) != 0)
		return NULL;
	char *const argv[] = { (char *)"sh", (char *)"-c", (char *)"exec $0 2>/dev/null",
			       copy, NULL };
	int rc = program_output(argv, NULL, PUBLIC_IP_US, &said, &status, &e);
	(void)unlink(copy);
	struct str text = buf_view(&said);
	AUTO_FREE char *ip = str_dup(str_trim(str_cut(&text, '\n')));
	return rc == 0 && status == 0 && inet_pton(AF_INET, ip, &in) == 1 ? MOVE(ip) : NULL;
}

int script_fault_domain(const char *script, char **out_json, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf said = BUF_INIT, line = BUF_INIT;
	yyjson_val *v = NULL;
	int status = script_run("fault-domain-detect", script, &said, e);
	if (status < 0)
		return status;
	struct str text = str_trim(buf_view(&said));
	if (status != 0 || json_parse_in(&a, text, &v, e) != 0 ||
	    !json_str(v, "fault_domain.region.name", "")[0] ||
	    !json_str(v, "fault_domain.zone.name", "")[0]) {
		struct str first = str_cut(&text, '\n');
		first.len = MIN(first.len, (size_t)QUOTED_MAX);
		return err_set(e, E_INVALID,
			       "the fault-domain-detect script printed '" STR_FMT "' and ended "
			       "with status %d; it has to print {\"fault_domain\": {\"region\": "
			       "{\"name\": \"R\"}, \"zone\": {\"name\": \"Z\"}}}",
			       STR_ARG(first), status);
	}
	json_write(&line, v, false);
	*out_json = buf_take(&line);
	return 0;
}

int script_write_detect_ip(const char *ip, struct err *e)
{
	AUTO_FREE char *script = xasprintf("#!/bin/sh\necho %s\n", ip);
	return file_write_text(DETECT_IP, 0755, script, e);
}
