import { beforeEach, expect, test } from 'vitest';
import type { NodeExitDetails } from '../../shared/contract/common/error-kinds.ts';
import { formatExitNotice } from './exit-notice.ts';
import { alertItemOf } from './message.ts';
import { Site, START_UNIX_MS } from './site.under-test.ts';

const sender = { clusterId: 'c-1', cluster: 'orders', node: '', consoleUrl: undefined };
const diskFailed = { exitReason: 'diskFailed', lastError: 'EIO: i/o error, write (/srv/data)' } as const;
const refused = 'connect ECONNREFUSED 10.0.0.3:2380';

let site: Site;
beforeEach(async () => {
  site = new Site(3);
  site.configure({ afterMs: 3000 });
  await site.run(8);
});

function exit(slots: readonly number[], notice: NodeExitDetails | null): void {
  for (const slot of slots) site.down.add(slot);
  for (const peer of [1, 2, 3].filter((slot) => !slots.includes(slot))) {
    site.extras.set(peer, { closed: [...slots], linkErrors: [{ memberSlot: 3, lastError: refused }] });
    for (const slot of slots) if (notice) site.alerter(peer).hear(slot, formatExitNotice(notice));
  }
}

/** The text of each message about the condition. */
const textsOf = (condition: string) =>
  site.messages
    .flatMap(({ notices }) => notices)
    .filter(({ alert }) => alert.condition === condition)
    .map((notice) => alertItemOf(notice, sender).lines.join('\n'));

test('a node that exits tells its peers why, and their node-down alert includes its error and advice on the cause', async () => {
  exit([3], diskFailed);
  await site.run(25);
  expect(textsOf('nodeDown')).toEqual([
    expect.stringMatching(
      /^node-3 exited after a disk error\.\nLast error of node-3: EIO: .*\nWhere.*What to do: Check the disk of node-3/s,
    ),
  ]);
});

test("the node that sends the alert knows why a node exited even if only another peer got the node's notice", async () => {
  exit([3], null);
  site.alerter(2).hear(3, formatExitNotice(diskFailed));
  await site.run(25);
  expect(textsOf('nodeDown')).toEqual([expect.stringContaining('node-3 exited after a disk error.')]);
});

test('the only node left sends a lost-quorum alert with the exit reasons that the other nodes sent as they exited', async () => {
  exit([2, 3], diskFailed);
  await site.run(10);
  const [text] = textsOf('noQuorum');
  expect(text).toContain('node-2 exited after a disk error. node-3 exited after a disk error.');
  expect(text).toContain(`Last error of node-2 and node-3: ${diskFailed.lastError}`);
});

test("the alert about a node that died without telling its peers why has only what they see, and the node's own error once it returns", async () => {
  exit([3], null);
  await site.run(25);
  site.restart(3);
  site.extras.clear();
  site.extras.set(3, { lastExit: { lastError: 'SIGTRAP', backAtUnixMs: START_UNIX_MS + site.nowMs } });
  await site.run(10);
  const [firing, resolved] = textsOf('nodeDown');
  expect(firing).toContain(`The node has not said why.\nLast error of node-3: node-1 cannot connect to it: ${refused}`);
  expect(firing).not.toMatch(/firewall|cause/i);
  expect(resolved).toContain('Last error of node-3: SIGTRAP');
});

test('the alert about a node that was shut down on request and stays away says so, and gives no advice on a cause', async () => {
  exit([3], { exitReason: 'stopped' });
  await site.run(25);
  expect(textsOf('nodeDown')).toEqual([expect.stringContaining('node-3 shut down on request and has not returned.')]);
  expect(site.messages[0]?.notices.map(({ alert }) => alert.advice)).toEqual([undefined, undefined]);
});

test('the exit reason that a node once sent is not quoted in the alert about a later absence, if the node has run in between', async () => {
  exit([3], diskFailed);
  await site.run(2);
  site.restart(3);
  await site.run(8);
  exit([3], null);
  await site.run(25);
  expect(textsOf('nodeDown')).toEqual([expect.not.stringContaining('EIO')]);
});
