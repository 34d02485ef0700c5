// SPDX-License-Identifier: Apache-2.0
// types.cjs -- FILE...: `tsc --checkJs --strict` for these files, but not for the older ones that
// they import. Those have no types, so what they export is `any`.
const ts = require('typescript');

const files = process.argv.slice(2).filter((word) => word !== '--');
const options = {
	allowJs: true,
	checkJs: true,
	strict: true,
	noResolve: true,
	types: [],
	target: ts.ScriptTarget.ESNext,
	module: ts.ModuleKind.Preserve,
};
const UNTYPED_IMPORT = [2307, 7016];
const host = ts.createCompilerHost(options);
const program = ts.createProgram(files, options, host);
const faults = files
	.flatMap((file) => program.getSemanticDiagnostics(program.getSourceFile(file)))
	.filter((fault) => !UNTYPED_IMPORT.includes(fault.code));
process.stdout.write(ts.formatDiagnostics(faults, host));
process.exitCode = faults.length > 0 ? 1 : 0;
