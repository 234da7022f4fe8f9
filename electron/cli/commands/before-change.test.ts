/** What a person at a terminal sees before a change runs, and what is left on the screen afterwards. */
import { tmpdir } from 'node:os';
import { afterEach, expect, it, vi } from 'vitest';
import type { ChangeKind } from '../../contract/change-kinds.ts';
import { askNodes } from '../../engine/keys/kv/ask-nodes.ts';
import { EtcdCallError } from '../../engine/hosts/etcd/call-error.ts';
import { EtcdClient } from '../../engine/hosts/etcd/client.ts';
import type { MemberRoute } from '../../engine/hosts/registry/client-routes.ts';
import { printFailure, toCliFailure } from '../printing/failure.ts';
import { createCliProgram } from '../program.ts';

const screen = vi.hoisted(() => [] as string[]);
const voter = { standing: 'voter', nodeId: 'n-00000001', name: 'node-1' };
const cluster = {
  clusterId: 'c-00000001',
  name: 'orders',
  lifecycle: 'provisioned',
  generationNumber: 1,
  nodes: [voter],
  leaving: [],
  backups: { settings: {} },
};
const preview = { title: 'Change', runs: ['Stop the nodes.'], warnings: [], refusals: [] };
const hosts = [{ host: 'db1', hints: [], steps: [{ kind: 'service', change: 'restart', diff: null }] }];
const start = () => {
  screen.push('started');
  return { operationId: 'o-00000001' };
};
const plan = { ...preview, name: 'orders', changes: 1, hash: 'abcd', hosts, settingChanges: ['quota'] };
const previews: Partial<Record<ChangeKind, object>> = {
  clusterApply: plan,
  membersChange: {
    ...preview,
    warnings: ['During the change, no failure is tolerated.', 'There is no systemd.'],
    quorums: [{ when: 'during', voters: 3, size: 2, working: 2, tolerates: 0 }],
  },
  clusterRestore: { ...preview, facts: ['Leases end.'] },
  clusterRecover: { ...preview, nodes: [], account: { entries: [{ label: 'Lost', text: '2 writes', details: [] }] } },
};
const client = {
  fleet: { get: () => ({ clusters: [cluster], hosts: [{ name: 'db4', hostId: 'h-00000004' }] }) },
  changes: { preview: ({ kind }: { kind: ChangeKind }) => previews[kind], run: start },
  operations: { watch: () => [{ state: 'succeeded', outcome: 'Done.', steps: [] }] },
};

vi.mock('../starting/with-engine.ts', async (real) => ({
  ...(await real<object>()),
  withEngine: (_: unknown, work: (client: object) => unknown) => work(client),
}));
vi.mock('../printing/output.ts', async (real) => ({
  ...(await real<object>()),
  isTerminal: () => true,
  isShortForm: () => true,
  print: (lines: unknown) => screen.push(...([lines].flat(9) as string[]).filter((line) => line !== '')),
}));
vi.mock('../starting/terminal.ts', () => {
  const decline = (question: string) => void screen.push(question);
  return { isAtTerminal: () => true, confirm: decline, confirmName: decline };
});
vi.mock('../running/progress.ts', async (real) => ({
  ...(await real<object>()),
  withWaitIndicator: (_: string, result: unknown) => result,
  showProgress: () => () => {},
}));
vi.mock('../running/observed.ts', () => ({ awaitObservedCluster: () => cluster }));

const give = (line: string) =>
  createCliProgram('0', {}).parseAsync(['--state', tmpdir(), ...line.split(' ')], { from: 'user' });

afterEach(() => {
  screen.splice(0);
  process.exitCode = undefined;
});

it.for([
  [[{ kind: 'interruption', text: 'Writes stop.' }], 'Apply this change, although writes will stop?'],
  [[{ kind: 'outage', text: 'Writes stop.' }], 'Apply this change, although writes will stop?'],
  [[], 'Apply this change?'],
] as const)('`cluster configure --apply` with the risks %j prompts with "%s"', async ([risks, question]) => {
  vi.spyOn(client.changes, 'preview').mockReturnValueOnce({ ...plan, risks });
  await give('cluster configure orders --quota 2GiB --apply');
  expect(screen).toContain(question);
});

it('a refused `cluster recover` prints only the advice in its error message, without an extra "next step" line', async () => {
  const refused = { ...previews.clusterRecover, refusals: ['There is nothing to recover.'] };
  vi.spyOn(client.changes, 'preview').mockReturnValueOnce(refused);
  await expect(give('cluster recover orders --yes')).rejects.toMatchObject({
    failure: { nextStep: 'Nothing was changed.' },
  });
});

it('`cluster apply` offers to run only the final checks if an interrupted earlier run has already changed every host', async () => {
  vi.spyOn(client.changes, 'preview').mockReturnValueOnce({ ...plan, changes: 0, hosts: [] });
  vi.spyOn(client.fleet, 'get').mockReturnValue({ clusters: [{ ...cluster, lifecycle: 'incomplete' }], hosts: [] });
  await give('cluster apply orders').finally(() => vi.restoreAllMocks());
  expect(screen.slice(0, 2)).toEqual([
    'The hosts of orders need no changes. Only the final checks remain.',
    'Run the checks?',
  ]);
});

it.for([
  'backup configure orders --backup-every 1h --encrypt-to off --apply',
  'backup configure orders --encrypt-to off --apply',
  'cluster configure orders --proxy off --apply',
])('--apply is refused with a setting that takes effect without a preview: %s', async (line) => {
  await expect(give(line)).rejects.toThrow(/take effect immediately.*--apply/);
});

it.for([
  ['recover', 'Lost: 2 writes'],
  ['undo-restore', 'Leases end.'],
])('`cluster %s --confirm` shows what will be lost before it starts', async ([command, loss]) => {
  await give(`cluster ${command} orders --confirm orders`);
  expect(screen).toEqual([loss, 'started', 'Done.']);
});

it('the preview of `cluster recover` begins with the client writes that the recovery will lose', async () => {
  await give('cluster recover orders');
  expect(screen[0]).toBe('Lost: 2 writes');
});

it("a command whose request no node answers prints one summary and a next step, not each node's error", async () => {
  const refuse = () => Promise.reject(new EtcdCallError('notSent', 'ECONNREFUSED'));
  vi.spyOn(EtcdClient, 'openChannel').mockReturnValue({ unary: refuse, stream: vi.fn(), close: () => {} });
  const nodes = { cluster: 'orders', routes: [{ member: { name: 'node-1' } } as MemberRoute] };
  const failure = toCliFailure(await askNodes(nodes, (node) => node.put('a', 'b')).catch((error: unknown) => error));
  printFailure(failure);
  expect(screen[0]).toBe('synod: No node of orders can respond on behalf of the cluster. Nothing was changed.');
  expect(screen[1]).toMatch(/^ +next: /);
  expect(failure.message).toContain('node-1: ECONNREFUSED');
});

it('a finished `cluster replace-node` prints only those notes from its steps that are still true afterwards', async () => {
  await give('cluster replace-node orders node-1 db4 --yes');
  expect(screen).toEqual(['started', 'Done.', 'note: There is no systemd.']);
});
