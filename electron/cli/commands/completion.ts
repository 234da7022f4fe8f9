import { Argument, type Command } from 'commander';
import { bashCompletion } from '../completion/bash.ts';
import { fishCompletion } from '../completion/fish.ts';
import { placesOf } from '../completion/words.ts';
import { zshCompletion } from '../completion/zsh.ts';
import { printResult } from '../context.ts';
import { linesOf } from '../lines.ts';

const scripts = { bash: bashCompletion, zsh: zshCompletion, fish: fishCompletion };
type Shell = keyof typeof scripts;

/** `synod completion bash|zsh|fish`: prints a completion script for the shell. */
export function addCompletionCommand(program: Command): void {
  program
    .command('completion')
    .addArgument(new Argument('<shell>').choices(Object.keys(scripts)))
    .description('print a script for Tab completion; a comment at its top says how to install it')
    .action((shell: Shell) => {
      const script = scripts[shell](placesOf(program));
      printResult(program.opts(), { ok: true, script }, () => linesOf(script));
    });
}
