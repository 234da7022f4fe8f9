/** Log lines, terminal control codes, and errors of a command's input and output. */
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { formatLogLine } from '../../../electron/cli/printing/log.ts';
import { Company } from '../../fixtures/company-ca.ts';
import { CTRL_D, noTerminals, synodAtTerminal } from './at-terminal.ts';
import { isBuilt, root } from '../../fixtures/cli/synod.ts';

it('the CLI prints a diagnostic log entry as one line with its host and cause', () => {
  const line = { level: 40, time: 1, host: 'db1', failure: 'it said nothing for 10 s', msg: 'agent lost' };
  expect(formatLogLine(JSON.stringify(line))).toBe('synod: db1: agent lost: it said nothing for 10 s');
});

describe.runIf(noTerminals === '')('the CLI at a terminal', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sy-out-'));
  afterAll(() => rmSync(folder, { recursive: true }));

  it('"kv put" says that it is waiting for the value to be typed', async () => {
    const putting = synodAtTerminal(['kv', 'put', 'a'], { SYNOD_STATE: folder, HOME: folder });
    await putting.answer('Type the value of a', `one\n${CTRL_D}`);
    const { code, shown } = await putting.ended;
    expect(shown).toContain('There are no clusters yet.');
    expect(code).toBe(2);
  });

  it.each([
    ['xterm', true],
    ['dumb', false],
  ])('with TERM=%s, cursor codes are printed: %s', async (TERM, hasCodes) => {
    const path = JSON.stringify(fileURLToPath(new URL('../../../electron/cli/printing/output.ts', import.meta.url)));
    const program = `import { print, showProgressLines } from ${path}; showProgressLines(['working']); print('done');`;
    const words = [process.execPath, '--input-type=module-typescript', '-e', program];
    const { shown } = await synodAtTerminal([], { TERM }, words).ended;
    expect(shown).toContain('done');
    expect(shown.includes('\x1b')).toBe(hasCodes);
  });

  it.each([
    ['', true],
    ['1', false],
  ])('with NO_COLOR=%j, colours are printed: %s', async (value, isColoured) => {
    const path = (name: string) =>
      JSON.stringify(fileURLToPath(new URL(`../../../electron/cli/printing/${name}`, import.meta.url)));
    const program = `import { print } from ${path('output.ts')}; import { formatGrid } from ${path('table.ts')}; print(formatGrid(['state'], [['failed']]));`;
    const words = [process.execPath, '--input-type=module-typescript', '-e', program];
    // Node takes no colours for granted where CI is set.
    const env = { NO_COLOR: value, FORCE_COLOR: undefined, CI: undefined, TERM: 'xterm-256color' };
    const { shown } = await synodAtTerminal([], env, words).ended;
    expect(shown).toContain('failed');
    expect(shown.includes('\x1b[31m')).toBe(isColoured);
  });
});

describe.runIf(isBuilt && process.platform !== 'win32')(
  'a CLI command with unusual arguments, outputs or state directories',
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'sy-out-'));
    afterAll(() => rmSync(folder, { recursive: true }));

    /** `line`: for a shell, with the command as "$@". */
    async function inShell(line: string, ...args: string[]): Promise<{ code: number | null; said: string }> {
      const synod = [process.execPath, '--disable-warning=ExperimentalWarning', join(root, 'dist/cli/synod.js')];
      const env = { ...process.env, SYNOD_STATE: folder, HOME: folder };
      const child = spawn('sh', ['-c', line, 'sh', ...synod, ...args], { env, stdio: ['ignore', 'pipe', 'pipe'] });
      let said = '';
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (said += text.toString()));
      const code = await new Promise<number | null>((resolve) => child.on('close', resolve));
      return { code, said };
    }

    it('refuses an argument that is not UTF-8, instead of changing it', async () => {
      const { code, said } = await inShell(String.raw`"$@" "$(printf 'caf\351')"`, 'kv', 'put', 'a');
      expect(said).toContain('an argument is not UTF-8');
      expect(code).toBe(2);
    });

    it('stops watching when the reader of its stdout closes the pipe', async () => {
      const watching = await inShell('"$@" | head -c 5', '--json', 'cluster', 'status', '--watch');
      expect(watching).toEqual({ code: 0, said: '{"ok"' });
    }, 60_000);

    it('keeps its exit code when the reader of its stderr closes the pipe', async () => {
      const told = await inShell('{ { "$@"; echo "ended $?" >&3; } 2>&1 | true; } 3>&1', 'cluster', 'status', 'none');
      expect(told).toEqual({ code: 0, said: 'ended 2\n' });
    }, 60_000);

    it('reports a missing state directory, and creates it only if the command needs one', async () => {
      const typo = join(folder, 'typo');
      const listed = await inShell('"$@"', '--state', typo, '--json', 'cluster', 'list');
      expect(listed).toEqual({
        code: 0,
        said: expect.stringContaining(`The state directory ${typo} does not exist`) as string,
      });
      expect(listed.said).toContain('"clusters":[]');
      expect(existsSync(typo)).toBe(false);
      const begun = await inShell('"$@"', '--state', typo, 'lab', 'status');
      expect(begun.said).toContain(`Creating the state directory ${typo}`);
      expect(existsSync(typo)).toBe(true);
    }, 60_000);

    it('saves the key of a CA request or import in a state directory that did not exist', async () => {
      const company = new Company(join(folder, 'company')).make('root').make('own', { by: 'root' });
      const ca = async (state: string, ...words: string[]) => {
        const { code, said } = await inShell('"$@"', '--state', join(folder, state), 'ca', ...words);
        expect(code, said).toBe(0);
      };
      await ca('one', 'request', 'corp', '--out', company.path('corp.csr'));
      company.sign('corp', { by: 'root' });
      await ca('one', 'import', 'corp', company.path('corp.pem'), company.path('root.pem'));
      await ca('two', 'import', 'own', ...['own.pem', 'own.key', 'root.pem'].map((file) => company.path(file)));
      // It fails for an intermediate that is not kept.
      await ca('two', 'remove', 'own', '--confirm', 'own');
    }, 60_000);

    it.for([
      ['fleet.db', 'fleet.db already exists. Choose another name'],
      ['none/request', 'none/request: there is no such directory'],
      ['fleet.db/request', 'a part of its path is not a directory'],
    ] as const)('explains in plain words why it cannot write to %s', { timeout: 60_000 }, async ([out, why]) => {
      const told = await inShell('"$@"', 'ca', 'request', 'corp', '--out', join(folder, out));
      expect(told).toEqual({ code: 2, said: expect.stringContaining(why) as string });
    });

    it.skipIf(!existsSync('/dev/full'))(
      'reports in one line that stdout is on a full disk',
      async () => {
        const full = await inShell('"$@" >/dev/full', 'host', 'list', '--json');
        expect(full.code).toBe(1);
        expect(full.said).toBe('synod: cannot write to stdout: its disk on this computer is full\n');
      },
      60_000,
    );
  },
);
