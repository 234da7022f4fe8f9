/** The real scripts in a home folder of the test's own. Each runs in a shell that ends at once, as over SSH. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { until } from '../../../../test/fixtures/until.ts';
import {
  armFaultScript,
  clearFaultScript,
  COMMAND_FAULTS_FOLDER,
  healFaultScript,
  faultStatusScript,
  FAULT_NOT_ARMED_EXIT_CODE,
  parseCommandFaults,
  listFaultsScript,
} from './command-holder.ts';
import { withHostState, newCommandFault } from './command-view.ts';
import { restoredFault, refreshFaultState } from './pure/fault-state.ts';

const faultId = 'f-00000001';
const lease = { faultId, clusterId: 'c-00000001', title: 'it\'s "mine"', ttlMs: 300_000, undo: 'touch undone' };
const view = newCommandFault(lease, { hostId: 'h-00000001', host: 'admin', isOwn: true }, 0);

it('a fault injected by a custom command is reported as unknown, not healed, if its deadline has passed or its files on the host are gone', () => {
  expect(refreshFaultState(restoredFault(view, 0), 1e9, null).view).toMatchObject({
    state: 'unknown',
    endedAtUnixMs: null,
  });
  expect(withHostState(view, null, 1e9)).toMatchObject({ state: 'unknown', endedAtUnixMs: null });
});

describe.skipIf(process.platform !== 'linux')('the supervisor of a user-scripted fault', { timeout: 120_000 }, () => {
  let home = '';
  beforeEach(() => void (home = mkdtempSync(join(tmpdir(), "sy '"))));
  afterEach(() => rmSync(home, { recursive: true, force: true, maxRetries: 5 }));
  const ask = (input: string) =>
    parseCommandFaults(
      execFileSync('/bin/sh', { input, stdio: 'pipe', env: { ...process.env, HOME: home }, encoding: 'utf8' }),
    )[0];
  const poll = () => ask(faultStatusScript(faultId));
  const eventually = <T>(seen: () => T) => until('the holder', seen, 60_000);
  const appears = (file: string) => eventually(() => existsSync(join(home, file)));
  const undone = () => eventually(() => poll()?.undoneMsAgo !== null).then(poll);
  const pidIn = (file: string) => eventually(() => Number(readFileSync(join(home, file), 'utf8')) || false);

  it('runs the undo command at the deadline without being asked, and can be cleared without a trace', async () => {
    ask(armFaultScript({ ...lease, ttlMs: 200 }, 'true'));
    await appears('undone');
    expect(await undone()).toMatchObject({ title: lease.title, hasExpired: true });
    ask(clearFaultScript(faultId));
    expect(existsSync(join(home, COMMAND_FAULTS_FOLDER))).toBe(false);
  });

  it("does not run the fault's command if the undo command cannot be set up first", () => {
    writeFileSync(join(home, COMMAND_FAULTS_FOLDER), '');
    expect(() => ask(armFaultScript(lease, 'touch ran'))).toThrow(
      expect.objectContaining({ status: FAULT_NOT_ARMED_EXIT_CODE }),
    );
    expect(existsSync(join(home, 'ran'))).toBe(false);
  });

  it("runs the undo command if the fault's command fails, and says why it failed", async () => {
    ask(armFaultScript(lease, 'printf "no\\troute\\n" >&2; exit 7'));
    expect(await undone()).toMatchObject({ run: { code: 7, said: 'no route' }, hasExpired: false });
  });

  it("runs the undo command even if the fault's command removes the fault's own directory", async () => {
    ask(armFaultScript(lease, `until [ -e go ]; do sleep 0.1; done; mv ${COMMAND_FAULTS_FOLDER} gone`));
    writeFileSync(join(home, 'go'), '');
    expect(await appears('undone')).toBe(true);
  });

  it.each(['SIGTERM', 'SIGKILL'])("ends and undoes the fault's command if it dies of %s", async (signal) => {
    ask(armFaultScript(lease, 'trap "" TERM; echo $$ >pid; exec sleep 200'));
    const pid = await pidIn('pid');
    const group = await pidIn(`${COMMAND_FAULTS_FOLDER}/${faultId}/group`);
    process.kill(Number(/PPid:\s+(\d+)/.exec(readFileSync(`/proc/${group}/status`, 'utf8'))?.[1]), signal);
    if (signal === 'SIGTERM') await appears('undone');
    expect(await undone()).toMatchObject({ run: 'cut' });
    await eventually(() => !existsSync(`/proc/${pid}/fd/0`));
  });

  it('keeps the fault active while the undo command fails, and accepts a corrected one', async () => {
    ask(armFaultScript({ ...lease, undo: 'echo busy >&2; false' }, 'true'));
    ask(healFaultScript(faultId));
    const held = await eventually(() => [ask(listFaultsScript)].find((one) => one?.failedUndo && !one.isUndoing));
    const failure = { message: expect.stringContaining('on admin with exit code 1: busy') };
    expect(withHostState(view, held ?? null, 1e9)).toMatchObject({
      state: 'active',
      endedAtUnixMs: null,
      command: { failure },
    });
    ask(clearFaultScript(faultId));
    writeFileSync(join(home, COMMAND_FAULTS_FOLDER, faultId, 'undo'), 'true');
    ask(healFaultScript(faultId));
    expect(withHostState(view, (await undone()) ?? null, 1e9)).toMatchObject({
      state: 'healed',
      command: { failure: null },
    });
  });
});
