/* SPDX-License-Identifier: Apache-2.0 */
#include "net/json_cause.h"

#include <ctype.h>

#include "net/base/text_file.h"

static const struct { struct str begins; const char *cause; } causes[] = {
	{ STR("//"),           "a comment; JSON has none" },
	{ STR("/*"),           "a comment; JSON has none" },
	{ STR("#"),            "a comment; JSON has none" },
	{ STR("'"),            "a single quote; strings need double quotes (\")" },
	{ STR("\xe2\x80\x98"), "a typographic quote; write \" instead" },
	{ STR("\xe2\x80\x99"), "a typographic quote; write \" instead" },
	{ STR("\xe2\x80\x9c"), "a typographic quote; write \" instead" },
	{ STR("\xe2\x80\x9d"), "a typographic quote; write \" instead" },
	{ STR("\xe2\x80\x9e"), "a typographic quote; write \" instead" },
	{ STR("\xc2\xab"),     "a typographic quote; write \" instead" },
	{ STR("\xc2\xa0"),     "a no-break space; write an ordinary one instead" },
	{ STR("\xe2\x80\xaf"), "a no-break space; write an ordinary one instead" },
	{ STR("\xe2\x80\x8b"), "an invisible space; remove it" },
	{ STR(TEXT_FILE_BOM), "an invisible mark (BOM); remove it" },
	{ STR("```"),          "a Markdown code fence; remove it" },
	{ STR("<"),            "this looks like a page (HTML or XML)" },
	{ STR("PK\3\4"),       "this is a zip archive; unpack it first" },
	{ STR("True"),         "write true in lower case" },
	{ STR("False"),        "write false in lower case" },
	{ STR("None"),         "write null instead of None" },
	{ STR("$"),            "a placeholder; put the value there, without $" },
	{ STR("{{"),           "a template placeholder; fill it in first" },
	{ STR("HTTP/"),        "HTTP response headers; keep only what follows the empty line" },
	{ STR("+"),            "a number has no plus sign" },
	{ STR("\xff\xfe"),     "the text is UTF-16; save it as UTF-8" },
	{ STR("\xfe\xff"),     "the text is UTF-16; save it as UTF-8" },
};

/* The last non-space character before pos, or '\0'. */
static char before(struct str text, size_t pos)
{
	while (pos > 0 && isspace((unsigned char)text.p[pos - 1]))
		pos--;
	return pos > 0 ? text.p[pos - 1] : '\0';
}

const char *json_cause(struct str text, size_t pos)
{
	struct str here = str_from(text, pos < text.len ? pos : text.len);
	if (str_starts(here, STR("<")) && before(text, pos) == ':')
		return "a placeholder; put the value there, without < and >";
	for (size_t i = 0; i < ARRAY_LEN(causes); i++)
		if (str_starts(here, causes[i].begins))
			return causes[i].cause;
	if (here.len > 1 && here.p[0] == '.' && isdigit((unsigned char)here.p[1]))
		return "a number begins with a digit: 0.5";
	if (here.len > 0 && isdigit((unsigned char)here.p[0]) && pos > 1 && text.p[pos - 1] == ',' && isdigit((unsigned char)text.p[pos - 2]))
		return "a comma in a number; decimals have a point: 0.5";
	if (here.len > 0 && here.p[0] == '{' && before(text, pos) == '}')
		return "a second object; a file has one, and a list needs commas";
	if (here.len > 0 && (isalpha((unsigned char)here.p[0]) || here.p[0] == '_')) {
		char last = before(text, pos);
		if (last == '{' || last == ',')
			return "member names need double quotes (\")";
		if (last == ':')
			return "strings need double quotes (\")";
	}
	return NULL;
}
