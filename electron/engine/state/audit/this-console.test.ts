import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { FleetStore } from '../store/store.ts';
import { localUserAtHost } from '../computer/own-user.ts';
import { consoleIdOf, consoleLockHolderId } from './this-console.ts';

vi.mock('node:os', { spy: true });

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'synod-console-'));
});
afterEach(() => {
  vi.mocked(hostname).mockReset();
  rmSync(dir, { recursive: true });
});

/** What `ask` gives of the state in this folder. */
function of<T>(name: string, ask: (store: FleetStore) => T): T {
  const store = new FleetStore({ path: join(dir, name), clock: () => 0 });
  try {
    return ask(store);
  } finally {
    store.close();
  }
}

it('a management console keeps the ID under which it holds locks on hosts when its computer is renamed, also after a restart', () => {
  vi.mocked(hostname).mockReturnValue('laptop');
  const before = of('fleet.db', consoleLockHolderId);
  expect(before).toMatch(/^[A-Za-z0-9./-]+$/);
  vi.mocked(hostname).mockReturnValue('renamed');
  expect(localUserAtHost()).toContain('@renamed');
  expect(of('fleet.db', consoleLockHolderId)).toBe(before);
});

it("a copy of a management console's state directory has the same console ID, but holds locks on hosts under a different ID", () => {
  const before = of('fleet.db', consoleLockHolderId);
  cpSync(join(dir, 'fleet.db'), join(dir, 'copy.db'));
  expect(of('copy.db', consoleIdOf)).toBe(of('fleet.db', consoleIdOf));
  expect(of('copy.db', consoleLockHolderId)).not.toBe(before);
});
