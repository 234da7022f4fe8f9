/** Tests with a real keyring on a separate session bus, and without one. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { openSecretStore } from '../../../../electron/engine/hosts/registry/keyring.ts';

const missing = ['secret-tool', 'gnome-keyring-daemon', 'dbus-run-session'].filter(
  (tool) => spawnSync('which', [tool]).status !== 0,
);
const moduleOf = (name: string) =>
  fileURLToPath(new URL(`../../../../electron/engine/hosts/registry/${name}`, import.meta.url));

/** Runs the code with `store` in a session with an unlocked keyring. */
function inSession(home: string, lines: string): unknown {
  const program = `import { openSecretStore } from ${JSON.stringify(moduleOf('keyring.ts'))};
import { layeredSecretStore } from ${JSON.stringify(moduleOf('secrets.ts'))};
const store = layeredSecretStore(await openSecretStore(), () => {});
const said = await (async () => { ${lines} })();
process.stdout.write(JSON.stringify(said ?? null));`;
  const script =
    'printf keyring | gnome-keyring-daemon --unlock --components=secrets >/dev/null 2>&1; exec "$0" --input-type=module-typescript -e "$1"';
  // The daemon outlives its session for a moment, and then removes its sockets from this folder.
  const runtime = mkdtempSync(join(home, '../run-'));
  const env = { PATH: process.env['PATH'], HOME: home, XDG_RUNTIME_DIR: runtime, XDG_DATA_HOME: join(home, 'data') };
  const said = execFileSync('dbus-run-session', ['--', 'sh', '-c', script, process.execPath, program], { env });
  return JSON.parse(said.toString('utf8'));
}

describe("the desktop application's secret store", () => {
  it('keeps secrets in memory if there is no keyring', async () => {
    const bus = process.env['DBUS_SESSION_BUS_ADDRESS'];
    delete process.env['DBUS_SESSION_BUS_ADDRESS'];
    const store = await openSecretStore();
    if (bus !== undefined) process.env['DBUS_SESSION_BUS_ADDRESS'] = bus;
    expect(store.persistent).toBe(false);
    await store.set('passphrase:/k', 'x');
    expect(await store.get('passphrase:/k')).toBe('x');
  });

  it.skipIf(missing.length > 0)(
    `saves only passphrases in the keyring, across restarts (missing: ${missing.join(', ')})`,
    () => {
      const root = mkdtempSync(join(tmpdir(), 'sy-keyring-'));
      const home = mkdtempSync(join(root, 'home-'));
      const secret = 'correct horse "battery" staple';
      try {
        const first = `await store.set('passphrase:/k', ${JSON.stringify(secret)}); await store.set('h-1', 'for one run');
return [store.persistent, await store.get('passphrase:/k'), await store.get('h-1'), await store.get('passphrase:/other')];`;
        expect(inSession(home, first)).toEqual([true, secret, 'for one run', null]);
        expect(inSession(home, "return [await store.get('passphrase:/k'), await store.get('h-1')];")).toEqual([
          secret,
          null,
        ]);
        for (const file of readdirSync(home, { recursive: true, withFileTypes: true }).filter((one) => one.isFile()))
          expect(readFileSync(join(file.parentPath, file.name), 'latin1')).not.toContain('battery');
        expect(inSession(home, "await store.delete('passphrase:/k'); return store.get('passphrase:/k');")).toBeNull();
      } finally {
        rmSync(root, { recursive: true, force: true, maxRetries: 3 });
      }
    },
  );
});
