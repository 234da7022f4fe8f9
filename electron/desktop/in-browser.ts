/** Where the system forbids Electron's sandbox, a browser with its own sandbox shows the console instead. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { app, clipboard, dialog } from 'electron';
import { loadResources } from '../cli/resources.ts';

/**
 * Runs `synod start` until it ends. Shows its output in dialogs, too, because a user who clicked an icon has no
 * terminal.
 */
export function openInBrowser(distDir: string, stateDir: string): void {
  process.stderr.write('Synod does not run without its sandbox. The console opens in a browser window instead.\n');
  const words = [join(distDir, 'cli/synod.js'), '--state', stateDir, 'start', '--browser'];
  const command = spawn(loadResources(distDir).nodeExecutable, words, { stdio: ['ignore', 'pipe', 'pipe'] });
  let said = '';
  command.stderr.on('data', (text: Buffer) => {
    process.stderr.write(text);
    said += text.toString();
  });
  command.stdout.on('data', (address: Buffer) => {
    process.stdout.write(address);
    void offerAddress(address.toString().trim());
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => command.kill(signal));
  command.on('exit', (code) => {
    if (code !== 0) dialog.showErrorBox('The console could not be opened', said);
    app.exit(code ?? 1);
  });
}

/** Shows the address because no browser could be started. */
async function offerAddress(address: string): Promise<void> {
  const { response } = await dialog.showMessageBox({
    type: 'info',
    title: 'Synod',
    message: 'Open this address in a browser. It works only once.',
    detail: address,
    buttons: ['Copy address', 'Close'],
    noLink: true,
  });
  if (response === 0) await clipboard.writeText(address);
}
