import { existsSync, writeFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ServiceState } from '../../shared/contract/calls/sample.ts';
import type { Replacement } from '../../shared/contract/clients/standby.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { startAsReplaced } from './start-replaced.ts';

test('a normal node start removes the marker files of an unfinished start that would close the cluster to clients as replaced by its standby', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'synod-replaced-'));
  const findsNote = async (replacement: Replacement | undefined, reason: string | null) => {
    let isFound = false;
    await startAsReplaced({ downtimePath: join(folder.path, 'downtime') }, replacement, async () => {
      isFound = [nodeLayout.replacement, nodeLayout.pendingFreeze].some((name) => existsSync(join(folder.path, name)));
      return { reason } as ServiceState;
    });
    return isFound;
  };
  expect(await findsNote({ successorId: 'c-standby1', isDetached: false }, 'it does not answer')).toBe(true);
  writeFileSync(join(folder.path, nodeLayout.pendingFreeze), '{}');
  expect(await findsNote(undefined, null)).toBe(false);
});
