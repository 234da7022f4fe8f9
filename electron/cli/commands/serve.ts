import type { Command } from 'commander';
import type { GlobalOptions } from '../context.ts';
import { resolveStateDir } from '../state-dir.ts';
import { wholeNumber } from './lab.ts';

/** `synod serve` prints the console's address. `synod start` opens its window. */
export function addServeCommands(program: Command): void {
  const options = () => {
    const given = program.opts<GlobalOptions>();
    return { ...given, stateDir: resolveStateDir(given.state) };
  };

  program
    .command('serve')
    .description('run the console and print its address, for a browser on this computer')
    .option('--port <port>', 'port on 127.0.0.1; 0 selects a free one', wholeNumber(0, 65535), 0)
    .action(async ({ port }: { port: number }) => {
      const { serveUntilInterrupted } = await import('../console.ts');
      await serveUntilInterrupted(options(), port);
    });

  program
    .command('start')
    .description('open the console')
    .option('--browser', 'in a browser window, also where the desktop application is there')
    .action(async ({ browser = false }: { browser?: boolean }) => {
      const { openConsole } = await import('../console.ts');
      await openConsole(options(), { inBrowser: browser });
    });
}
