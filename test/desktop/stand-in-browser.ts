/** A browser that notes which address it was to open, and stays until it is closed: real ones need a sandbox of their own. */
import { chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { vi } from 'vitest';
import type { Desk } from './real-electron.ts';

export class StandInBrowser {
  readonly #noted: string;

  /** The browser of everything that is started at this desk from now on. */
  constructor(desk: Desk) {
    const program = join(desk.home, 'browser');
    this.#noted = join(desk.home, 'browser-address');
    writeFileSync(
      program,
      `#!/bin/sh\necho "$1" > '${this.#noted}'\nwhile [ -e '${this.#noted}' ]; do sleep 0.1; done\n`,
    );
    chmodSync(program, 0o755);
    desk.env['SYNOD_BROWSER'] = program;
  }

  /** What the address shows, which is good for one opening: it gives the cookie of a session. */
  async page(): Promise<string> {
    const read = () => (existsSync(this.#noted) ? readFileSync(this.#noted, 'utf8') : '');
    await vi.waitUntil(() => /^--app=http\S+\n$/.test(read()), 30_000);
    const address = read().slice('--app='.length).trim();
    const opened = await fetch(address, { redirect: 'manual' });
    const cookie = opened.headers.get('set-cookie')?.split(';')[0] ?? '';
    return await (await fetch(new URL('/', address), { headers: { cookie } })).text();
  }

  close(): void {
    rmSync(this.#noted, { force: true });
  }
}
