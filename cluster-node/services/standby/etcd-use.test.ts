import { expect, it } from 'vitest';
import { EtcdUseDetector } from './etcd-use.ts';

interface Member {
  readonly id?: string;
  readonly watchers?: number;
  readonly ranges?: number;
  readonly renewals?: number;
  readonly leaseLists?: number;
}

/** As etcd 3.4 and 3.5 write them. */
const metricsOf = ({ id = 'a1', watchers = 0, ranges = 0, renewals = 0, leaseLists = 0 }: Member) => `
# TYPE etcd_debugging_mvcc_watcher_total gauge
etcd_debugging_mvcc_watcher_total ${watchers}
etcd_server_id{server_id="${id}"} 1
grpc_server_msg_received_total{grpc_method="LeaseKeepAlive",grpc_service="etcdserverpb.Lease",grpc_type="bidi_stream"} ${renewals}
grpc_server_msg_received_total{grpc_method="LeaseLeases",grpc_service="etcdserverpb.Lease",grpc_type="unary"} ${leaseLists}
grpc_server_msg_received_total{grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"} ${ranges.toExponential()}
grpc_server_started_total{grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"} ${ranges}
`;

/** At first, member a1 has had 1,000,000 reads. Then the standby makes 20 of its own. */
async function isUsedWith(members: readonly Member[], laterRevision = 5): Promise<boolean> {
  let now = { revision: 5, members: [{ watchers: 1, ranges: 1e6 }] as readonly Member[] };
  const ownCalls = { begun: 100, ended: 100 };
  const detector = new EtcdUseDetector({
    revision: async () => now.revision,
    readMetrics: async () => now.members.map(metricsOf),
    ownCalls,
  });
  expect(await detector.wasUsed()).toBe(false);
  now = { revision: laterRevision, members };
  Object.assign(ownCalls, { begun: 120, ended: 120 });
  return detector.wasUsed();
}

const followed = { watchers: 1, ranges: 1e6 + 20, leaseLists: 2 };

it.for<[string, Member[]]>([
  ["only the standby's own watcher and calls", [followed]],
  ['two endpoints of the followed member', [followed, followed]],
  ['a member whose earlier count is unknown', [followed, { id: 'b2', ranges: 500 }]],
  ['no metrics', []],
])('an etcd that a standby copies counts as having no clients with %s', async ([, members]) => {
  expect(await isUsedWith(members)).toBe(false);
});

it.for<[string, Member[]]>([
  ['one more read', [{ ...followed, ranges: followed.ranges + 1 }]],
  ['the renewal of a lease', [{ ...followed, renewals: 1 }]],
  ['an idle watcher at another member', [followed, { id: 'b2', watchers: 1 }]],
])('an etcd that a standby copies counts as having a client with %s', async ([, members]) => {
  expect(await isUsedWith(members)).toBe(true);
});

it('an etcd cluster that a standby copies counts as having a client if its revision has moved, even without metrics', async () => {
  expect(await isUsedWith([], 6)).toBe(true);
});
