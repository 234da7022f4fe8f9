/** Idle connections during a network outage, beside a real etcd. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { buildGoClient, hasGoClient } from '../../fixtures/etcd/go-client.ts';
import { hasEtcd } from '../../fixtures/etcd/real-etcd.ts';

const canRun = hasEtcd && hasGoClient && process.getuid?.() === 0 && existsSync('/usr/sbin/nft');

test.skipIf(!canRun)(
  'watches survive a network outage as on etcd, except at a node at its connection limit (needs root, nft, etcd and its Go client)',
  { timeout: 400_000 },
  async () => {
    const story = [process.execPath, join(import.meta.dirname, 'outage-story.ts'), await buildGoClient()];
    const { stdout } = await promisify(execFile)('unshare', ['--net', ...story]);
    const events = ['event after', 'event during', 'event in JSON'];
    expect(JSON.parse(stdout)).toEqual({
      etcd: events,
      node: events,
      fullNodes: { afterHalfAMinute: [false, false], atTheEnd: [true, true] },
    });
  },
);
