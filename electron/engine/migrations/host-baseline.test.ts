import { expect, it } from 'vitest';
import { migrateHostBaseline } from './host-baseline.ts';

const taken = { takenAtUnixMs: 1, place: 'home' };

it("migrating an old record of a host's pre-install state finds its folders, keeps only Synod's systemd units, and marks lingering unknown", () => {
  const kept = ['file /srv directory 755 root:root', 'unit synod-n-1.service enabled'];
  const stored = { ...taken, lines: [...kept, 'unit cron.service enabled'] };
  expect(migrateHostBaseline(stored, ['/srv', '/mnt'])).toEqual({
    ...taken,
    lines: kept,
    folders: ['/srv'],
    unmeasured: ['linger'],
  });
});

it("migrating a record of a host's pre-install state that is already in the current format leaves it unchanged", () => {
  const stored = { ...taken, lines: ['linger off'], folders: ['/mnt'] };
  expect(migrateHostBaseline(stored, ['/srv'])).toEqual({ ...stored, unmeasured: [] });
});
