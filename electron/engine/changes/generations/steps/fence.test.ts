/** The scripts run in a real shell, on folders that look like a node's. */
import { execFileSync, spawnSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  firstStartPathOf,
  hostPaths,
  oldGenerationFolder,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { hostStepsScript } from '../../install/host/step-script.ts';
import { fenceScript, rollBackGenerationScript } from './fence.ts';

const generationId = 'c-00000001/2/1700000000000';
const at = { generationId, fence: null };

function nodeWithData() {
  const home = mkdtempSync(join(tmpdir(), 'synod-fence-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const place = hostPaths('home', home);
  const paths = place.node('n-00000001');
  const node = { place, member: { nodeId: 'n-00000001' }, dataDir: paths.dataDir };
  const write = (path: string, text: string) => {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  };
  const fill = (clusterId: string) => {
    for (const name of ['log/1', 'snapshots/1', 'synced']) write(join(paths.dataDir, name), `${name} of ${clusterId}`);
    write(join(paths.dataDir, 'superblock'), JSON.stringify({ clusterId }));
  };
  const env = { HOME: home, PATH: process.env['PATH'] };
  const run = (input: string) => execFileSync('sh', [], { input, env });
  const files = () =>
    globSync('**', { cwd: paths.stateDir })
      .toSorted()
      .map((name) => join(paths.stateDir, name))
      .map((path) => (statSync(path).isFile() ? `${path}: ${readFileSync(path, 'utf8')}` : path));
  const beginGeneration = (number = 2, id = generationId) => {
    run(fenceScript({ ...at, generationId: id, node }));
    const resource = {
      phase: 'Configuration',
      kind: 'setAside',
      path: paths.dataDir,
      node: paths,
      generation: number,
    } as const;
    const step = {
      resource,
      change: 'update',
      diff: null,
      why: '',
      to: oldGenerationFolder(paths.dataDir, number - 1),
    } as const;
    run(hostStepsScript([step], { place: 'home', runDir: paths.runDir }));
    fill(id);
    write(firstStartPathOf(paths, number), 'born');
  };
  fill('c-00000001');
  write(join(paths.dataDir, 'recorder/seconds'), 'the flight record');
  return { node, run, files, beginGeneration, env };
}

describe.skipIf(process.platform !== 'linux')("fencing a node's old data before a restore (needs Linux)", () => {
  it('a fence leaves a marker file and no superblock, and its rollback restores all files', () => {
    const { node, run, files } = nodeWithData();
    const before = files();
    run(fenceScript({ ...at, node }));
    expect(files()).toContain(`${node.dataDir}/superseded: ${generationId}\n`);
    expect(files().filter((line) => line.includes('/superblock:'))).toEqual([]);
    run(rollBackGenerationScript({ ...at, node, staysFenced: false }));
    expect(files()).toEqual(before);
  });

  it('a rollback also removes the fence of an earlier attempt at the same request', () => {
    const { node, run, files } = nodeWithData();
    const before = files();
    run(fenceScript({ ...at, node }));
    const later = { generationId: 'c-00000001/2/9', earlierIds: ['c-00000001/2/5', generationId] };
    run(rollBackGenerationScript({ ...at, ...later, node, staysFenced: false }));
    expect(files()).toEqual(before);
  });

  it('a rollback keeps a fence that another restore has set, or that a former member had before', () => {
    const { node, run, files } = nodeWithData();
    run(fenceScript({ ...at, node }));
    const fenced = files();
    run(rollBackGenerationScript({ ...at, node, generationId: 'c-00000001/2/5', staysFenced: false }));
    run(rollBackGenerationScript({ ...at, node, staysFenced: true }));
    expect(files()).toEqual(fenced);
  });

  it.for([1, 2])(
    'a rollback of %i restore attempts puts the previous data back when it is repeated, wherever it was interrupted',
    (count) => {
      const second = { generationId: 'c-00000001/3/1700000000001', earlierIds: [generationId] };
      for (let allowed = 0; ; allowed++) {
        const { node, run, files, beginGeneration, env } = nodeWithData();
        const before = files();
        beginGeneration();
        if (count > 1) beginGeneration(3, second.generationId);
        const script = rollBackGenerationScript({ ...at, ...(count > 1 && second), node, staysFenced: false });
        const counted = `left=${allowed}\n${['mv', 'rm', 'rmdir'].map((name) => `${name}() { [ $((left -= 1)) -ge 0 ] || exit 99; command ${name} "$@"; }`).join('\n')}\nsync() { :; }\n`;
        const { status } = spawnSync('sh', [], { input: counted + script, env });
        run(`sync() { :; }\n${script}`);
        expect(files(), `cut off after ${allowed} changes`).toEqual(before);
        if (status === 99) continue;
        expect([status, allowed > 10]).toEqual([0, true]);
        return;
      }
    },
  );
});
