import type { Command } from 'commander';
import { type GlobalOptions, printResult, UsageError } from '../context.ts';
import { linesOf } from '../lines.ts';
import { topics } from '../topics.ts';

/** `synod help [COMMAND…|TOPIC]`. Replaces commander's help command, which supports only one word and no topics. */
export function addHelpCommand(program: Command): void {
  const names = Object.keys(topics).join(', ');
  program
    .helpCommand(false)
    .command('help')
    .argument('[words...]', `a command, or one of ${names}`)
    .description(`show help for a command, or for ${names}`)
    .action((words: string[]) => {
      const topic = topics[words.join('-')];
      if (topic !== undefined)
        return printResult(program.opts<GlobalOptions>(), { ok: true, text: topic }, () => linesOf(topic));
      let command = program;
      for (const word of words) {
        const next = command.commands.find((one) => one.name() === word);
        if (next === undefined)
          throw new UsageError(`no help for "${words.join(' ')}". Use a command, or one of ${names}.`);
        command = next;
      }
      command.outputHelp();
    });
}
