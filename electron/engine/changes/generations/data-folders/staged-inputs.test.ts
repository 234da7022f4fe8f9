import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { hostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { FileUpload } from '../../../hosts/port/transport.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import { survey } from '../recover/facts-under-test.ts';
import type { ConnectedNode } from './read-folder.ts';
import type { InputFiles } from './salvage.ts';
import { copiesIn, stageInputs } from './staged-inputs.ts';

const on = { place: hostPaths('system'), member: { nodeId: 'n-00000002', name: 'node-2' } } as ConnectedNode;
const snapshot = { slot: 50, file: 'snapshots/50' };
const disk = { memberSlot: 2, source: { on, path: '/data' }, survey: { ...survey, snapshot } };

async function staged(withSnapshot: boolean, surveyed: Partial<typeof disk.survey> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'synod-staged-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'input'), 'values');
  const uploads: (FileUpload & { content: string })[] = [];
  const upload = (file: FileUpload) => uploads.push({ ...file, content: readFileSync(file.localPath, 'utf8') });
  const files: InputFiles = { folder, report: { progress() {} }, fetch: async () => join(folder, 'input') };
  const parts = [
    { disk: { ...disk, survey: { ...disk.survey, ...surveyed } }, withSnapshot, slots: [{ from: 99, upTo: 101 }] },
  ];
  const work = { deps: { port: { upload } }, run: {} } as unknown as ClusterStepContext;
  await stageInputs(work, { on, parts }, files);
  const names = uploads.map(({ remotePath }) => basename(remotePath));
  return { uploads, path: dirname(uploads[0]?.remotePath ?? ''), names, index: uploads.at(-1)?.content ?? '' };
}

it("a disaster recovery that copies logs to a host uploads their index file last, and only the node's Unix user can read the files", async () => {
  const { uploads, names } = await staged(true);
  expect(names).toEqual(['snapshot', 'entries-0', 'sources.json']);
  for (const { content, ...file } of uploads)
    expect(file).toMatchObject({
      mode: 0o600,
      asNode: true,
      sha256: createHash('sha256').update(content).digest('hex'),
    });
});

it('a retried disaster recovery reuses the upload directory of the interrupted attempt, unless the log entries to upload differ', async () => {
  const { path } = await staged(true);
  expect(dirname(path)).toBe('/var/lib/synod/n-00000002/recovery-inputs');
  expect((await staged(true, { nowUnixMs: survey.nowUnixMs + 60_000 })).path).toBe(path);
  const others = [
    await staged(false),
    await staged(true, { generationId: 'c-00000001/2/5' }),
    await staged(true, { accepted: [{ from: 101, upTo: 101, ballot: 2049 }] }),
  ];
  expect(others.map((other) => other.path)).not.toContain(path);
});

it("a log copy uploaded for a disaster recovery reports only the entries it has, with their ballots, and never counts as a node's whole disk", async () => {
  const values = { chosen: [{ from: 99, upTo: 100 }], accepted: [{ from: 101, upTo: 101, ballot: 1025 }] };
  expect(copiesIn([await staged(false)], on)).toMatchObject([
    { memberSlot: 2, survey: { ...values, snapshot: null, isWhole: false }, source: { node: 'node-2' } },
  ]);
});

it.for(['snapshot', 'entries-0'])('a disaster recovery ignores an uploaded log copy without file %s', async (lost) => {
  const folder = await staged(true);
  expect(copiesIn([folder], on)).toMatchObject([{ survey: { snapshot } }]);
  expect(copiesIn([{ ...folder, names: folder.names.filter((name) => name !== lost) }], on)).toEqual([]);
});
