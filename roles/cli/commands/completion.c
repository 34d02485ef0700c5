/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos completion`: shell completion scripts. They run `dcos __complete WORD...`, where the last
 * word is the one being typed. It uses the command table and asks the cluster for IDs. It prints
 * one candidate per line, with a tab and a description; the line `:files` requests file names.
 */
#include <stdio.h>

#include "roles/cli/commands/wrapper.h"
#include "roles/cli/complete.h"
#include "roles/cli/help.h"

static const char bash_script[] =
	"_dcos() {\n"
	"\tlocal IFS=$'\\n' line\n"
	"\tCOMPREPLY=()\n"
	"\tfor line in $(\"${COMP_WORDS[0]}\" __complete \"${COMP_WORDS[@]:1:COMP_CWORD}\" 2>/dev/null); do\n"
	"\t\tcase $line in :files) compopt -o default; return ;; esac\n"
	"\t\tline=${line%%$'\\t'*}\n"
	/* bash treats the value as a separate word */
	"\t\tcase $line in --*=?*) line=${line#*=} ;; esac\n"
	"\t\tCOMPREPLY+=(\"$line\")\n"
	"\tdone\n"
	"\tcase ${#COMPREPLY[@]}${COMPREPLY[0]} in 1*=) compopt -o nospace ;; esac\n"
	"}\n"
	"complete -F _dcos dcos\n";

static const char zsh_script[] =
	"#compdef dcos\n"
	"(( $+functions[compdef] )) || { autoload -Uz compinit && compinit }\n"
	"_dcos() {\n"
	"\tlocal line\n"
	"\tlocal -a values flags\n"
	"\tfor line in ${(f)\"$(\"${words[1]}\" __complete \"${(@)words[2,CURRENT-1]}\" \"$PREFIX\" 2>/dev/null)\"}; do\n"
	"\t\t[[ $line == :files ]] && { _files; return }\n"
	"\t\tline=\"${${line%%$'\\t'*}//:/\\\\:}:${line#*$'\\t'}\"\n"
	"\t\tif [[ $line == --*=:* ]]; then flags+=(\"$line\"); else values+=(\"$line\"); fi\n"
	"\tdone\n"
	"\t(( $#values )) && _describe -V 'dcos' values\n"
	"\t(( $#flags )) && _describe 'flags' flags -S ''\n"
	"}\n"
	"compdef _dcos dcos\n"
	"[[ $funcstack[1] != _dcos ]] || _dcos\n";         /* when autoloaded for a completion */

static const char fish_script[] =
	"function __dcos_complete\n"
	"\tset -l words (commandline -opc)\n"
	"\tset -l typed (commandline -ct)\n"
	"\tfor line in ($words[1] __complete $words[2..-1] \"$typed\" 2>/dev/null)\n"
	"\t\tif test \"$line\" = :files\n"
	"\t\t\t__fish_complete_path \"$typed\"\n"
	"\t\t\treturn\n"
	"\t\tend\n"
	"\t\techo $line\n"
	"\tend\n"
	"end\n"
	"complete -c dcos -f -a '(__dcos_complete)'\n";

static int cmd_completion(struct cli *c, struct err *e)
{
	static const struct { const char *shell, *script; } scripts[] = {
		{ "bash", bash_script }, { "zsh", zsh_script }, { "fish", fish_script },
	};
	for (size_t i = 0; i < ARRAY_LEN(scripts); i++)
		if (strcmp(scripts[i].shell, c->args[0]) == 0) {
			(void)fputs(scripts[i].script, stdout);
			return 0;
		}
	return err_set(e, E_USAGE, "unsupported shell '%s' (expected bash, zsh or fish)", c->args[0]);
}

/* Receives the words as typed; flags among them are not parsed. */
static int cmd_complete(struct cli *c, struct err *e UNUSED)
{
	AUTO_BUF struct buf out = BUF_INIT;
	complete_words(c, c->args, c->argc, &out);
	(void)fputs(buf_cstr(&out), stdout);
	return 0;
}

static int cmd_man(struct cli *c UNUSED, struct err *e UNUSED)
{
	AUTO_BUF struct buf out = BUF_INIT;
	help_man(&out);
	(void)fputs(buf_cstr(&out), stdout);
	return 0;
}

const struct command completion_commands[] = {
	/* words        args               min max  flags  fn              help */
	{ "completion", "<bash|zsh|fish>", 1,  1,   NULL,  cmd_completion, "Print a completion script: source <(dcos completion bash)" },
	{ "wrapper",    "<user@server>",   1,  1,   NULL,  wrapper_cmd,    "Print a script that runs dcos over ssh, for macOS and Windows" },
	{ "__complete", "<word>...",       0,  256, NULL,  cmd_complete,   "Print completions of the last word, for the shell scripts" },
	{ "__man",      "",                0,  0,   NULL,  cmd_man,        "Print the manual page, for the build" },
	CMD_END,
};
