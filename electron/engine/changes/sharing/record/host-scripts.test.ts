/**
 * Runs the scripts in real shells with a temporary home folder. The first console must win, and a newer record must
 * never be replaced.
 */
import { execFile } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir, uptime } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { hostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { lockFenceScript, LOCK_LOST_EXIT_CODE } from '../../install/host/lock-fence.ts';
import {
  readClusterRecordScript,
  writeClusterRecordScript,
  releaseLockScript,
  renewLockScript,
  takeLockScript,
} from './host-scripts.ts';
import { lockFileLines, parseOperationLockOwner } from './lock-file.ts';

const run = promisify(execFile);

describe.skipIf(process.platform !== 'linux')('the admin lock and cluster state file on a host', () => {
  let home: string;
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'sy-lock-'));
  });
  afterEach(() => rmSync(home, { recursive: true }));

  const clusterId = 'c-0000test';
  const at = (holder: string, token: string) => ({ place: hostPaths('home', home), clusterId, holder, token });
  const lockOf = (holder: string, token: string, ttlSeconds = 60) => {
    const owner = {
      who: 'ops@laptop',
      consoleId: holder,
      operationId: token,
      title: `Work of "${token}"`,
      sinceUnixMs: 1,
    };
    return { ttlSeconds, lines: lockFileLines({ ttlSeconds, holder, token, owner }) };
  };
  const shell = async (script: string) => {
    const child = run('/bin/sh', ['-s'], { env: { ...process.env, HOME: home } });
    child.child.stdin?.end(script);
    return (await child).stdout;
  };
  const take = (holder: string, token: string, ttlSeconds?: number) =>
    shell(takeLockScript(at(holder, token), lockOf(holder, token, ttlSeconds)));
  const lockFile = () => join(home, '.synod/locks', `${clusterId}.json`);
  const recordFile = () => join(home, '.synod/clusters', `${clusterId}.json`);
  const put = (token: string, sequence: number) =>
    shell(
      writeClusterRecordScript(at('k-1/a', token), {
        text: `{\n  "formatVersion": 1,\n  "sequence": ${sequence},\n}\n`,
        sequence,
      }),
    );
  const states = /^lock\t(\w+)\t(-?\d+)/m;
  const stateFor = async (holder: string) =>
    states.exec(await shell(readClusterRecordScript(at(holder, 'o-look'))))?.slice(1, 3);
  const editLock = (field: string, value: string) => {
    const text = readFileSync(lockFile(), 'utf8');
    writeFileSync(lockFile(), text.replace(new RegExp(`"${field}": [^,]*,`), `"${field}": ${value},`));
  };

  it('the lock is granted to exactly one of many simultaneous requests', async () => {
    const answers = await Promise.all(Array.from({ length: 12 }, (_, at) => take(`k-${at}/a`, `o-${at}`)));
    const winners = answers.flatMap((answer, at) => (answer.includes('taken') ? [at] : []));
    expect(winners).toHaveLength(1);
    expect(parseOperationLockOwner(readFileSync(lockFile(), 'utf8'))).toMatchObject({
      operationId: `o-${winners[0]}`,
      title: `Work of "o-${winners[0]}"`,
    });
  });

  it('the lock is extended by a renewal, and its release removes the directories that it created', async () => {
    const beganSeconds = Math.floor(uptime());
    expect(await take('k-1/a', 'o-1')).toContain(`made\t${home}/.synod\n`);
    const [state, leftSeconds] = (await stateFor('k-2/b')) ?? [];
    const passedSeconds = Math.floor(uptime()) - beganSeconds;
    expect(state).toBe('held');
    expect(Number(leftSeconds)).toBeGreaterThanOrEqual(60 - passedSeconds);
    expect(Number(leftSeconds)).toBeLessThanOrEqual(60);
    editLock('expiresUptimeSeconds', '1');
    expect(await shell(renewLockScript(at('k-1/a', 'o-1'), lockOf('k-1/a', 'o-1')))).toContain('renewed');
    expect((await stateFor('k-2/b'))?.[0]).toBe('held');
    await shell(releaseLockScript(at('k-2/b', 'o-2'), []));
    expect(existsSync(lockFile())).toBe(true);
    await shell(releaseLockScript(at('k-1/a', 'o-1'), [`${home}/.synod`, `${home}/.synod/locks`]));
    expect(readdirSync(home)).toEqual([]);
    expect(await shell(renewLockScript(at('k-1/a', 'o-1'), lockOf('k-1/a', 'o-1')))).not.toContain('renewed');
    expect(readdirSync(home)).toEqual([]);
  });

  it("the lock goes to another admin console only after it has expired by the host's uptime clock, and to its holder again at once", async () => {
    await take('k-1/a', 'o-1');
    expect(await take('k-2/b', 'o-2')).not.toContain('taken');
    expect(await take('k-1/other-computer', 'o-2')).not.toContain('taken');
    expect(await take('k-1/a', 'o-3')).toMatch(/lock\town[^]*taken/);
    // The value is an uptime in seconds, so 1 is in the past.
    editLock('expiresUptimeSeconds', '1');
    expect(await take('k-2/b', 'o-4')).toMatch(/lock\texpired[^]*taken/);
    expect(await shell(renewLockScript(at('k-1/a', 'o-3'), lockOf('k-1/a', 'o-3')))).toMatch(/lock\theld/);
  });

  it('the lock keeps its TTL after a reboot of the host resets the boot clock', async () => {
    await take('k-1/a', 'o-1', 1_000_000_000);
    editLock('bootId', '"another-boot"');
    editLock('expiresUptimeSeconds', '1');
    expect((await stateFor('k-2/b'))?.[0]).toBe('held');
    editLock('ttlSeconds', '1');
    expect(await stateFor('k-2/b')).toEqual(['expired', expect.anything()]);
  });

  it('the lock is not taken if a foreign file or a symbolic link is in its place', async () => {
    mkdirSync(join(home, '.synod/locks'), { recursive: true });
    writeFileSync(lockFile(), 'notes of somebody');
    expect(await take('k-1/a', 'o-1')).toMatch(/lock\tforeign/);
    expect(readFileSync(lockFile(), 'utf8')).toBe('notes of somebody');
    rmSync(join(home, '.synod/locks'), { recursive: true });
    mkdirSync(join(home, 'elsewhere'));
    symlinkSync(join(home, 'elsewhere'), join(home, '.synod/locks'));
    await expect(take('k-1/a', 'o-1')).rejects.toThrow(/is a symbolic link/);
    expect(readdirSync(join(home, 'elsewhere'))).toEqual([]);
  });

  it("only the lock's holder can write the cluster state file, and only with a higher sequence number", async () => {
    expect(await put('o-1', 3)).not.toContain('written');
    await take('k-1/a', 'o-1');
    expect(await put('o-2', 3)).not.toContain('written');
    expect(existsSync(recordFile())).toBe(false);
    expect(await put('o-1', 3)).toContain('written');
    for (const sequence of [2, 3]) expect(await put('o-1', sequence)).not.toContain('written');
    expect(await put('o-1', 4)).toContain('written');
    expect(readFileSync(recordFile(), 'utf8')).toContain('"sequence": 4,');
    writeFileSync(recordFile(), 'something else');
    expect(await put('o-1', 5)).not.toContain('written');
  });

  it('the scripts of an operation that has lost the lock cannot change the host', async () => {
    const lockOf = ({ place, clusterId }: ReturnType<typeof at>) => place.operationLock(clusterId);
    const fenced = (token: string, mayVanish = false) =>
      shell(`${lockFenceScript({ path: lockOf(at('k-1/a', token)), token, mayVanish })}\necho changed`);
    await expect(fenced('o-1')).rejects.toMatchObject({ code: LOCK_LOST_EXIT_CODE, stdout: '' });
    expect(await fenced('o-1', true)).toBe('changed\n');
    await take('k-1/a', 'o-1');
    for (const mayVanish of [false, true]) {
      expect(await fenced('o-1', mayVanish)).toBe('changed\n');
      await expect(fenced('o-2', mayVanish)).rejects.toMatchObject({ code: LOCK_LOST_EXIT_CODE, stdout: '' });
    }
  });
});
