/** Runs the scripts for hosts in a real shell, in a temporary home folder. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type HostPaths, hostPaths } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { identifyProcess } from '../../../../cluster-node/programs/supervisor/process-identity.ts';
import { desiredHostResources } from '../../../../electron/engine/changes/install/plan/desired.ts';
import {
  type NodeRemovalInput,
  resourcesToRemove,
  leftoverPaths,
} from '../../../../electron/engine/changes/install/plan/gone.ts';
import { planHost } from '../../../../electron/engine/changes/install/plan/host-plan.ts';
import { desiredInput, nodeId } from '../../../../electron/engine/changes/install/plan/host-under-test.ts';
import { parseObservedHost } from '../../../../electron/engine/changes/install/plan/observed-host.ts';
import { findInstallObstacle } from '../../../../electron/engine/changes/install/plan/obstacles.ts';
import type { HostResource } from '../../../../electron/engine/changes/install/plan/resources.ts';
import { sha256 } from '../../../../electron/engine/changes/install/host/inspect-host.ts';
import { observeHostScript } from '../../../../electron/engine/changes/install/host/observe-script.ts';
import {
  isScriptedStep,
  FOREIGN_FILE_EXIT_CODE,
  hostStepsScript,
  countStepsDone,
} from '../../../../electron/engine/changes/install/host/step-script.ts';

describe.skipIf(process.platform !== 'linux')('the scripts that install a node on a host', () => {
  let home: string;
  let place: HostPaths;
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'synod-scripts-'));
    place = hostPaths('home', home);
  });
  afterEach(() => rmSync(home, { recursive: true }));

  const run = (script: string) =>
    spawnSync('/bin/sh', ['-s'], { input: script, encoding: 'utf8', env: { ...process.env, HOME: home } });
  const put = (path: string, content = 'x') => {
    mkdirSync(join(home, path, '..'), { recursive: true });
    writeFileSync(join(home, path), content);
  };
  const link = (path: string) => {
    mkdirSync(join(home, path, '..'), { recursive: true });
    mkdirSync(join(home, 'elsewhere'));
    symlinkSync(join(home, 'elsewhere'), join(home, path));
  };
  const wanted = () => desiredHostResources(desiredInput(place, { digest: sha256 }));
  const { dataDir } = hostPaths('home', '').node(nodeId);
  const observe = (resources: readonly HostResource[]) => {
    const request = { place, nodeId, resources, dataDir: home + dataDir, known: [], checked: [home] };
    return parseObservedHost(run(observeHostScript(request)).stdout, userInfo().username);
  };
  const goneInput = (): NodeRemovalInput => ({
    place,
    nodeId,
    clusterId: 'c-aaaaaaaa',
    dataFolders: [],
    isClusterStaying: false,
    keepVersions: [],
    kept: new Set(),
    observed: null,
  });
  const obstacle = () => {
    const at = { place, home, clusterId: 'c-aaaaaaaa', nodeId, dataDir: home + dataDir };
    return findInstallObstacle({ ...at, desired: wanted(), observed: observe(wanted()) });
  };
  const at = () => ({ place: 'home' as const, runDir: place.node(nodeId).runDir });
  const apply = (resources: readonly HostResource[]) =>
    run(hostStepsScript(planHost(resources, observe(resources)).filter(isScriptedStep), at()));

  it('install into an empty home directory with the right modes, whatever the umask', () => {
    expect(obstacle()).toBeNull();
    const done = run(
      `umask 000\n${hostStepsScript(planHost(wanted(), observe(wanted())).filter(isScriptedStep), at())}`,
    );
    expect({ status: done.status, stderr: done.stderr }).toEqual({ status: 0, stderr: '' });
    const key = join(place.node(nodeId).tlsDir, 'peer.key');
    expect(readFileSync(key, 'utf8')).toBe('peer key\n');
    expect(statSync(key).mode & 0o777).toBe(0o600);
    expect(statSync(place.node(nodeId).configDir).mode & 0o777).toBe(0o700);
    const left = planHost(wanted(), observe(wanted())).map(({ resource }) => resource.kind);
    expect(left).toEqual(['shipped', 'shipped', 'service']);
    expect(readdirSync(place.node(nodeId).configDir).filter((name) => name.includes('synod-new'))).toEqual([]);
    expect(obstacle()).toBeNull();
  });

  it('reload systemd after deleting a unit, even if the connection is lost', async () => {
    const unit = '.config/systemd/user/synod-gone.timer';
    put(unit);
    put('bin/systemctl', '#!/bin/sh\necho "$@" >> "$HOME/calls"');
    chmodSync(join(home, 'bin/systemctl'), 0o755);
    const resources = [{ phase: 'Stop node', kind: 'noFile', path: join(home, unit) }] as const;
    const shell = spawn('/bin/sh', ['-s'], { env: { HOME: home, PATH: `${home}/bin:${process.env['PATH']}` } });
    await Promise.all([shell.stdout, shell.stderr].map((output) => once(output.destroy(), 'close')));
    shell.stdin.end(hostStepsScript(planHost(resources, observe(resources)), at()));
    await once(shell, 'exit');
    expect(existsSync(join(home, unit))).toBe(false);
    expect(readFileSync(join(home, 'calls'), 'utf8')).toBe('--user daemon-reload\n');
  });

  it('detect and repair a file that was edited by hand', () => {
    apply(wanted());
    const { config } = place.node(nodeId);
    writeFileSync(config, readFileSync(config, 'utf8').replace('300', '400'), { mode: 0o644 });
    const step = planHost(wanted(), observe(wanted())).find(({ resource }) => resource.kind === 'file');
    expect(step?.diff).toContain('-   "electionTimeoutMs": 400');
    apply(wanted());
    expect(readFileSync(config, 'utf8')).toContain('300');
    expect(statSync(config).mode & 0o777).toBe(0o600);
  });

  it('refuse to write through a symlink', () => {
    put('victim', 'precious');
    const steps = planHost(wanted(), observe(wanted())).filter(isScriptedStep);
    mkdirSync(place.node(nodeId).configDir, { recursive: true });
    symlinkSync(join(home, 'victim'), place.node(nodeId).config);
    const { status, stderr } = run(hostStepsScript(steps, at()));
    expect({ status, stderr }).toEqual({
      status: FOREIGN_FILE_EXIT_CODE,
      stderr: `${place.node(nodeId).config} is not a plain file\n`,
    });
    expect(readFileSync(join(home, 'victim'), 'utf8')).toBe('precious');
  });

  it.skipIf(process.getuid?.() !== 0)('leave no partial file on a full disk (needs root: mount)', () => {
    const steps = planHost(wanted(), observe(wanted())).filter(isScriptedStep);
    spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=16k,nr_inodes=64', 'tmpfs', home]);
    try {
      const { status, stderr, stdout } = run(hostStepsScript(steps, at()));
      expect(stderr).toMatch(/No space left on device/);
      expect(status).not.toBe(0);
      expect(countStepsDone(stdout)).toBeLessThan(steps.length);
      const found = spawnSync('find', [home, '-name', '*.synod-new', '-o', '-type', 'f', '-empty'], {
        encoding: 'utf8',
      });
      expect(found.stdout).toBe('');
    } finally {
      spawnSync('umount', [home]);
    }
  });

  it.each<[string, () => void, string]>([
    ['a file in place of ~/.synod', () => put('.synod'), 'foreignFiles'],
    ['a stranger in ~/.synod', () => put('.synod/notes.txt'), 'foreignFiles'],
    ['a hidden stranger', () => put('.synod/.git/config'), 'foreignFiles'],
    ['a file in place of a folder', () => put('.synod/nodes'), 'foreignFiles'],
    [
      'a link in place of the runtime',
      () => {
        mkdirSync(join(home, '.synod/runtime/node-24'), { recursive: true });
        symlinkSync('/bin/sh', join(home, '.synod/runtime/node-24/node'));
      },
      'foreignFiles',
    ],
    [
      'another cluster’s configuration',
      () => put(`.synod/nodes/${nodeId}/config.json`, `{"clusterId":"c-b","nodeId":"${nodeId}"}`),
      'foreignData',
    ],
    ['a configuration that is none', () => put(`.synod/nodes/${nodeId}/config.json`, 'hm'), 'foreignData'],
    ['a link in place of a version’s folder', () => link('.synod/runtime/node-24'), 'foreignFiles'],
    ['a link in place of the runtimes', () => link('.synod/runtime'), 'foreignFiles'],
    ['a link in place of the nodes', () => link('.synod/nodes'), 'foreignFiles'],
    ['a link in place of ~/.synod', () => link('.synod'), 'foreignFiles'],
    ['a link in place of the data', () => link(`.synod/nodes/${nodeId}/data`), 'foreignFiles'],
    ['data without a configuration', () => put(`.synod/nodes/${nodeId}/data/log`), 'foreignData'],
  ])('report %s as an obstacle', (_what, prepare, kind) => {
    prepare();
    expect(obstacle()).toMatchObject({ kind });
  });

  it('are not misled by file names that look like lines of their own output', () => {
    apply(wanted());
    put('.synod/runtime/a\ne\t.synod/x\t81ed\tops\tops\t1\t1');
    symlinkSync(`x\nn\t${home}${dataDir}`, join(home, '.synod/releases/evil'));
    const { entries, filled, links } = observe(wanted());
    expect(entries.get(`${place.roots[0]}/runtime/?`)).toMatchObject({ type: 'other' });
    expect(entries.get(`${place.roots[0]}/releases/?`)).toMatchObject({ type: 'other' });
    expect([entries.has('.synod/x'), filled.size, links.has(`${place.roots[0]}/releases/evil`)]).toEqual([
      false,
      0,
      false,
    ]);
  });

  it('keep the shared Node.js runtime on uninstall while another cluster is being installed', () => {
    apply(wanted());
    put('.synod/runtime/node-24/node');
    put('.synod/locks/c-bbbbbbbb.json', '{}');
    expect(remove()).toMatchObject({ status: 0, stderr: '' });
    expect(existsSync(join(home, '.synod/runtime/node-24/node'))).toBe(true);
    rmSync(join(home, '.synod/locks/c-bbbbbbbb.json'));
    expect(remove()).toMatchObject({ status: 0, stderr: '' });
    expect(readdirSync(home)).toEqual([]);
  });

  const remove = () => {
    const first = resourcesToRemove(goneInput());
    const observed = observe(first);
    return run(
      hostStepsScript(planHost(resourcesToRemove({ ...goneInput(), observed }), observed).filter(isScriptedStep), at()),
    );
  };
  const left = () => {
    const observed = observe(resourcesToRemove(goneInput()));
    return leftoverPaths({ ...goneInput(), observed }, observed);
  };

  it('remove everything on uninstall, including partial uploads and temporary files', () => {
    apply(wanted());
    put('.synod/runtime/node-24/node');
    put('.synod/runtime/node-23/node.part');
    put('.synod/releases/0.1.0/synod-node.cjs');
    put(`.synod/nodes/${nodeId}/data/log`);
    put(`.synod/nodes/${nodeId}/config.json.synod-new`);
    put('.synod-check-aB3dE6gH');
    expect(remove()).toMatchObject({ status: 0, stderr: '' });
    expect(readdirSync(home)).toEqual([]);
    expect(left()).toEqual([]);
  });

  it('sync the deletion of data on another disk', () => {
    put(`disk/synod/${nodeId}/data/superblock`);
    const gone = resourcesToRemove({ ...goneInput(), dataFolders: [join(home, 'disk')] });
    const script = hostStepsScript(planHost(gone, observe(gone)).filter(isScriptedStep), at());
    const { stdout } = run(`sync() { echo "synced $1 with [$(ls "$1")]"; }\n${script}`);
    expect(stdout).toContain(`synced ${home}/disk/synod/ with []`);
  });

  it('remove only what they installed, and list what remains', () => {
    put('.synod/runtime/node-1/node');
    put('.synod/runtime/node-2/node');
    put('.synod/runtime/node-2/.hidden');
    put('.synod/runtime/mine/photos/one.jpg');
    put('.synod/runtime/with space/node');
    put('.synod/releases/notes.txt');
    put(
      '.synod/nodes/n-bbbbbbbb/launch.json',
      `{"runtime": "${home}/.synod/runtime/node-9/node", "release": "/r/0.9/s"}`,
    );
    put('.synod/runtime/node-9/node');
    expect(remove()).toMatchObject({ status: 0, stderr: '' });
    expect(readdirSync(join(home, '.synod/runtime'))).toEqual(['mine', 'node-2', 'node-9']);
    expect(readdirSync(join(home, '.synod/runtime/node-2'))).toEqual(['.hidden']);
    expect(existsSync(join(home, '.synod/runtime/mine/photos/one.jpg'))).toBe(true);
    rmSync(join(home, '.synod/nodes/n-bbbbbbbb'), { recursive: true });
    remove();
    expect(left()).toContain(join(home, '.synod/releases/notes.txt'));
  });

  it('detect a running node and its start time, but not another process with its pid', () => {
    const own = identifyProcess(process.pid);
    if (own === null) throw new Error('this process runs');
    const service = () => observe(wanted()).services.get(nodeId);
    put(`.synod/nodes/${nodeId}/run/supervisor.json`, JSON.stringify(own));
    put(`.synod/nodes/${nodeId}/run/node.json`, JSON.stringify(own));
    const startedAtUnixSeconds = Date.now() / 1000 - process.uptime();
    expect(service()).toMatchObject({ isRunning: true, hasProcess: true });
    expect(Math.abs((service()?.startedAtUnixSeconds ?? 0) - startedAtUnixSeconds)).toBeLessThan(2);
    const { ageSeconds = Number.NaN } = service() ?? {};
    expect(ageSeconds).toBeGreaterThan(0);
    expect(ageSeconds).toBeLessThan(process.uptime() + 2);
    const others = [
      { ...own, bootId: 'another-boot' },
      { ...own, startTime: `${own.startTime}0` },
      { pid: own.pid },
      { ...own, pid: 2 ** 22 + 1 },
    ];
    for (const other of others) {
      for (const name of ['supervisor', 'node']) put(`.synod/nodes/${nodeId}/run/${name}.json`, JSON.stringify(other));
      expect(service()).toEqual({
        isRunning: false,
        hasProcess: false,
        hasFailed: false,
        needsReload: false,
        startedAtUnixSeconds: null,
      });
    }
  });

  it.each(['home', 'system'] as const)('reset a failed systemd unit in %s mode', (name) => {
    // A systemctl that knows one unit, whose file is missing.
    const systemctl = `#!/bin/sh
state=$(cat "$HOME/state"); echo "$*" >> "$HOME/asked"
case "$*" in
  *is-failed*) [ "$state" = failed ] ;;
  *is-active*) [ "$state" = active ] ;;
  *show*) echo "ActiveState=$state"; echo MainPID=0 ;;
  *reset-failed*) echo inactive > "$HOME/state" ;;
  *) echo 'no such unit' >&2; exit 1 ;;
esac`;
    put('bin/systemctl', systemctl);
    chmodSync(join(home, 'bin/systemctl'), 0o755);
    put('state', 'failed');
    const withSystemd = (script: string) => run(`PATH=${home}/bin:$PATH\n${script}`);
    const at = name === 'home' ? place : hostPaths('system');
    const { unit, runDir } = at.node(nodeId);
    const resource = { phase: 'Stop node', kind: 'noService', nodeId, unit } as const;
    const plan = () => {
      const request = {
        place: at,
        nodeId,
        resources: [resource],
        dataDir: join(home, 'none'),
        known: [],
      };
      const { stdout } = withSystemd(observeHostScript(request));
      return planHost([resource], parseObservedHost(stdout, userInfo().username));
    };
    expect(plan()).toMatchObject([{ change: 'stop', why: expect.stringContaining('failed') }]);
    expect(withSystemd(hostStepsScript(plan(), { place: name, runDir }))).toMatchObject({ status: 0 });
    expect(plan()).toEqual([]);
  });

  it('stop the processes in the pid files, but not others that reuse those pids', () => {
    const started: ChildProcess[] = [];
    const record = (name: string, change: Record<string, unknown> = {}) => {
      const child = spawn('sleep', ['60']);
      started.push(child);
      const fields = readFileSync(`/proc/${child.pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ') ?? [];
      const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
      const identity = { pid: child.pid, startTime: fields[19], bootId, ...change };
      put(`.synod/nodes/${nodeId}/run/${name}.json`, JSON.stringify(identity));
      return child;
    };
    const lives = (child: ChildProcess) => !readFileSync(`/proc/${child.pid}/stat`, 'utf8').includes(') Z');
    const stop = () => {
      const { unit } = place.node(nodeId);
      const resource = { phase: 'Stop node', kind: 'noService', nodeId, unit } as const;
      return run(hostStepsScript([{ resource, change: 'stop', diff: null, why: '' }], at()));
    };
    try {
      const both = [record('supervisor'), record('node')];
      expect(stop()).toMatchObject({ status: 0 });
      expect(both.map(lives)).toEqual([false, false]);
      // Process ids that now belong to other processes.
      const others = [record('supervisor', { startTime: '1' }), record('node', { bootId: 'another' })];
      expect(stop()).toMatchObject({ status: 0 });
      expect(others.map(lives)).toEqual([true, true]);
    } finally {
      for (const child of started) child.kill('SIGKILL');
    }
  });
});
