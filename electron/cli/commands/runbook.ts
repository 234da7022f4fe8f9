/** `synod runbook [NAME]`. It needs no engine and no state folder: the build puts the pages beside the program. */
import { readFileSync } from 'node:fs';
import { Argument, type Command } from 'commander';
import { type Runbook, runbookSchema, runbookTitles } from '../../../cluster-node/contract/runbooks.ts';
import { type GlobalOptions, printResult } from '../context.ts';
import { linesOf } from '../lines.ts';

export function addRunbookCommand(program: Command): void {
  const names = runbookSchema.options;
  program
    .command('runbook')
    .addArgument(new Argument('[name]', 'without it, lists the runbooks').choices(names))
    .description('show what to do on a bad day')
    .action((name: Runbook | undefined) => {
      const options = program.opts<GlobalOptions>();
      if (name === undefined) {
        const runbooks = names.map((one) => ({ name: one, title: runbookTitles[one] }));
        const width = Math.max(...names.map((one) => one.length)) + 2;
        return printResult(options, { ok: true, runbooks }, () =>
          runbooks.map((one) => `${one.name.padEnd(width)}${one.title}`),
        );
      }
      // This file is bundled into dist/cli/.
      const text = readFileSync(new URL(`runbooks/${name}.md`, import.meta.url), 'utf8');
      printResult(options, { ok: true, name, text }, () => linesOf(forTerminal(text)));
    });
}

/** A link to another runbook becomes its command, and any other link its text. */
function forTerminal(markdown: string): string {
  return markdown.replace(/\[([^\]]+)\]\(([^)#]*)[^)]*\)/g, (_, text: string, file: string) => {
    const other = runbookSchema.safeParse(file.replace(/\.md$/, '')).data;
    return other === undefined ? text : `${text} (\`synod runbook ${other}\`)`;
  });
}
