/** The commands that explain. They need no engine and no state folder. */
import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { runbookSchema, runbookTitles } from '../../../cluster-node/shared/contract/common/runbooks.ts';
import { defineCommand, findSubcommand } from '../parsing/command.ts';
import { bashCompletion } from '../completion/bash.ts';
import { fishCompletion } from '../completion/fish.ts';
import { commandCompletionsOf } from '../completion/words.ts';
import { zshCompletion } from '../completion/zsh.ts';
import { UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import { splitLines, verbatim } from '../printing/lines.ts';
import { helpTopics } from '../parsing/topics.ts';

const scripts = { bash: bashCompletion, zsh: zshCompletion, fish: fishCompletion };
const TOPICS = Object.keys(helpTopics).join(', ');

export const helpCommands = (program: Command) => [
  defineCommand('runbook [name]', {
    about: 'show step-by-step instructions for an emergency',
    args: { name: { about: 'runbook to show; omit it to list all runbooks', choices: runbookSchema.options } },
    engine: 'none',
    run({ name, ...given }) {
      if (name === undefined) {
        const runbooks = runbookSchema.options.map((one) => ({ name: one, title: runbookTitles[one] }));
        const width = Math.max(...runbooks.map((one) => one.name.length)) + 2;
        return printResult(given, { runbooks }, () => runbooks.map((one) => `${one.name.padEnd(width)}${one.title}`));
      }
      // This file is bundled into dist/cli/, where the build puts the pages.
      const text = readFileSync(new URL(`runbooks/${name}.md`, import.meta.url), 'utf8');
      printResult(given, { name, text }, () => verbatim(splitLines(forTerminal(text))));
    },
  }),
  defineCommand('completion <shell>', {
    about: 'print a shell completion script, with installation instructions at the top',
    args: {
      shell: { about: 'shell to print the script for', choices: Object.keys(scripts) as (keyof typeof scripts)[] },
    },
    engine: 'none',
    run(given) {
      const script = scripts[given.shell](commandCompletionsOf(program));
      printResult(given, { script }, () => verbatim(splitLines(script)));
    },
  }),
  defineCommand('help [words...]', {
    about: `show help for a command or a topic (${TOPICS})`,
    engine: 'none',
    run({ words, ...given }) {
      const topic = words.join('-');
      const text = Object.hasOwn(helpTopics, topic) ? helpTopics[topic] : undefined;
      if (text !== undefined) return printResult(given, { text }, () => verbatim(splitLines(text)));
      const found = words.reduce<Command | undefined>((above, word) => above && findSubcommand(above, word), program);
      if (!found) throw new UsageError(`no help for "${words.join(' ')}". Use a command, or one of ${TOPICS}.`);
      found.outputHelp();
    },
  }),
];

/** A link to another runbook becomes its command, and any other link its text. */
function forTerminal(markdown: string): string {
  return markdown.replace(/\[([^\]]+)\]\(([^)#]*)[^)]*\)/g, (_, text: string, file: string) => {
    const other = runbookSchema.safeParse(file.replace(/\.md$/, '')).data;
    return other === undefined ? text : `${text} (\`synod runbook ${other}\`)`;
  });
}
