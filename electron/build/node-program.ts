/** Wraps the node's program for the loader that keeps its compiled code (server/process/compiled-code.ts). */
import { type BuildOptions, build } from 'esbuild';

/** Stands for the end of a comment within the program. test/fixtures/warm-start.cjs undoes the wrapping too. */
const ESCAPED_END = '*@/';

const LOADER = `
import { compileProgram } from './cluster-node/server/process/compiled-code.ts';
const text = String(program).slice('() => {/*'.length, -'*/}'.length).replaceAll('${ESCAPED_END}', '*/');
const source = '(function (exports, require, module, __filename, __dirname) {' + text + '})';
compileProgram(source, process.argv.slice(2), __filename).runInThisContext()(...moduleScope);
`;

/** The program begins in the first line, so a stack's line numbers are those of the file. */
export async function withLoader(program: string, options: BuildOptions): Promise<string> {
  if (program.includes(ESCAPED_END)) throw new Error(`the node's program contains ${ESCAPED_END}`);
  const stdin = { contents: LOADER, resolveDir: options.absWorkingDir ?? '.' };
  const { outputFiles } = await build({ ...options, stdin, format: 'cjs', write: false });
  return [
    `const program = () => {/*${program.replaceAll('*/', ESCAPED_END)}*/};`,
    'const moduleScope = [exports, require, module, __filename, __dirname];',
    outputFiles[0]?.text,
    '// end of the loader\n',
  ].join('\n');
}
