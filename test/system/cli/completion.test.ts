/** The Tab key in the shells themselves, each as it starts with the script that `synod completion` prints. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FleetStore } from '../../../electron/engine/state/store/store.ts';
import { noTerminals, synodAtTerminal } from './at-terminal.ts';
import { root, startSynod } from '../../fixtures/cli/synod.ts';

const TO_BEGINNING = '\x01';
/** Shown as it is printed, and not as it is typed. */
const printed = (text: string) => ({ typed: `echo ${text[0]}''${text.slice(1)}`, shown: text });
const BEGUN = printed('begun');
const LINE = printed('line:');

const aHost = {
  port: 22,
  user: 'ops',
  auth: { kind: 'default' },
  alias: null,
  via: null,
  transport: 'builtin',
  origin: 'operator',
  addedAtUnixMs: 0,
  facts: null,
  place: null,
} as const;

/** How each is started without a person's own files, and reads the script. */
const shells = {
  bash: { words: ['--norc', '-i'], begin: (file: string) => `source ${file}` },
  zsh: {
    words: ['-f', '-i'],
    begin: (file: string) => `bindkey -e; autoload -Uz compinit; compinit -D; source ${file}`,
  },
  fish: {
    words: ['--no-config', '--features', 'no-query-term', '-i'],
    begin: (file: string) => `source ${file}`,
  },
} as const;

describe.runIf(noTerminals === '')('shell completion with the Tab key', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sy-tab-'));
  const stateDir = join(folder, 'state');
  beforeAll(() => {
    mkdirSync(stateDir);
    mkdirSync(join(folder, 'bin'));
    symlinkSync(join(root, 'electron/cli/launch.js'), join(folder, 'bin/synod'));
    const fleet = new FleetStore({ path: join(stateDir, 'fleet.db'), clock: Date.now });
    for (const name of ['db-east', 'db-west'])
      fleet.putHost({ ...aHost, hostId: `h-0000${name.slice(3)}`, name, address: name });
    fleet.close();
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it.for(['bash', 'zsh', 'fish'] as const)(
    'completes commands, options and their values in %s',
    { timeout: 60_000 },
    async (shell, { skip }) => {
      if (spawnSync(shell, ['--version']).status !== 0) return skip(`skipped: no ${shell} here`);
      const file = join(folder, shell);
      const printing = startSynod(['completion', shell]);
      const chunks: Buffer[] = [];
      printing.process.stdout?.on('data', (chunk: Buffer) => chunks.push(chunk));
      expect(await printing.exited, printing.said()).toBe(0);
      writeFileSync(file, Buffer.concat(chunks));
      const { words, begin } = shells[shell];
      const env = { HOME: folder, TERM: 'xterm', SYNOD_STATE: stateDir, PATH: `${folder}/bin:${process.env['PATH']}` };
      const typing = synodAtTerminal(words, env, [shell]);
      await typing.answer('', `${begin(file)}; ${BEGUN.typed}\r`);
      await typing.answer(BEGUN.shown, '');
      for (const [typed, whole] of [
        ['synod fail\t', 'synod failover'],
        ['synod --json host add db1 --tra\topen\t', 'synod --json host add db1 --transport openssh'],
        ['synod host check db-w\tdb-e\t', 'synod host check db-west db-east'],
        ['synod cluster create orders --hosts db-w\t', 'synod cluster create orders --hosts db-west'],
        ['synod help exit\t', 'synod help exit-codes'],
        ['synod help cluster cre\t', 'synod help cluster create'],
        ['synod drill run leader-al\t', 'synod drill run leader-alone'],
        ['synod completion zs\t', 'synod completion zsh'],
        // A file is offered where one is read, and nowhere else.
        ['synod backup verify kni\t', 'synod backup verify knip.json'],
        ['synod kv get kni\t', 'synod kv get kni\r'],
      ]) {
        await typing.answer('', `${typed}${TO_BEGINNING}${LINE.typed} \r`);
        await typing.answer(`${LINE.shown} ${whole}`, '');
      }
      await typing.answer('', 'exit\r');
      await typing.ended;
    },
  );
});
