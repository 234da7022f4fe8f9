import { expect, it } from 'vitest';
import { migrateHostBaseline } from './host-baseline.ts';

const taken = { takenAtUnixMs: 1, place: 'home' };

it("finds the captured folders in the lines, keeps only Synod's units, and says that lingering is unknown", () => {
  const kept = ['file /srv directory 755 root:root', 'unit synod-n-1.service enabled'];
  const stored = { ...taken, lines: [...kept, 'unit cron.service enabled'] };
  expect(migrateHostBaseline(stored, ['/srv', '/mnt'])).toEqual({
    ...taken,
    lines: kept,
    folders: ['/srv'],
    unmeasured: ['linger'],
  });
});

it("leaves today's baseline as it is", () => {
  const stored = { ...taken, lines: ['linger off'], folders: ['/mnt'] };
  expect(migrateHostBaseline(stored, ['/srv'])).toEqual({ ...stored, unmeasured: [] });
});
