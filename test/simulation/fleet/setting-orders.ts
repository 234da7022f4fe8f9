/** The commands that change a host, or what running nodes are told. */
import { parse, stringify } from 'yaml';
import { previewChange } from '../../../electron/contract/change-kinds.ts';
import type { ClusterFileHostEntry } from '../../../electron/contract/changes/cluster-file-format.ts';
import { createCertificateAuthority } from '../../../electron/engine/state/certificates/certificates.ts';
import { accepting, atCluster, differsBy, hostIdOf, type Order, type SeatAtCluster, unseen } from './order.ts';
import { rotate } from './orders.ts';
import { inWorld, ofEachSeed } from './virtual/virtual-time.ts';

const COMPANY = 'company';
export const companyCa = ofEachSeed(() => inWorld(() => createCertificateAuthority(COMPANY, Date.now())));

/** `slowness`: that of the hosts, for which the operator allows in the limit of each wait. */
export function reboot(host: string, slowness: number): Order {
  return {
    title: `reboot ${host}`,
    preview: atCluster((seat) =>
      unseen(seat.calls, {
        kind: 'hostReboot',
        hostIds: [hostIdOf(seat, host)],
        command: 'true',
        waitMs: 40_000 * slowness,
      }),
    ),
  };
}

export function enterMaintenance(host: string): Order {
  return {
    title: `put ${host} into maintenance`,
    preview: atCluster((seat) =>
      unseen(seat.calls, { kind: 'maintenanceEnter', hostId: hostIdOf(seat, host), forMs: 60_000, waitMs: 10_000 }),
    ),
  };
}

export function endMaintenance(host: string): Order {
  return {
    title: `end the maintenance of ${host}`,
    preview: atCluster((seat) =>
      unseen(seat.calls, { kind: 'maintenanceExit', hostId: hostIdOf(seat, host), waitMs: 10_000 }),
    ),
  };
}

export function changeHost(host: string, to: { readonly address: string } | { readonly port: number }): Order {
  return {
    title: `reach ${host} at ${Object.entries(to).flat().join(' ')}`,
    keepsWriting: true,
    preview: atCluster(async (seat) => {
      const request = { kind: 'hostChange', hostId: hostIdOf(seat, host), ...to } as const;
      const preview = await previewChange(seat.calls, request);
      return accepting(seat.calls, { ...request, consents: preview.consents }, preview);
    }),
  };
}

/** The cluster's file, with another setting and with `to` in place of the host `from`. Repetitions use the same text. */
export function applyFile({ from, to, maxTxnOps }: { from: string; to: string; maxTxnOps: number }): Order {
  let text: string | undefined;
  const edited = async ({ calls, clusterId, hosts }: SeatAtCluster) => {
    const file: { hosts: ClusterFileHostEntry[]; settings: object } = parse(
      (await calls.clusterFiles.write({ clusterId })).text,
    );
    const address = hosts.find(({ name }) => name === to)?.address;
    return stringify({
      ...file,
      hosts: file.hosts.map((host) => (host.name === from ? { ...host, name: to, address } : host)),
      settings: { ...file.settings, 'max-txn-ops': maxTxnOps },
    });
  };
  return {
    title: `apply a file with ${to} for ${from} and max-txn-ops ${maxTxnOps}`,
    hasEnded: (now, before) => differsBy({})(now, before) && now?.settings?.maxTxnOps === maxTxnOps,
    preview: atCluster(async (seat) => {
      const request = {
        kind: 'clusterFileApply',
        text: (text ??= await edited(seat)),
        source: 'cluster.yaml',
      } as const;
      const preview = await previewChange(seat.calls, request);
      return accepting(seat.calls, { ...request, plan: preview.hash ?? '' }, preview);
    }),
  };
}

export function revoke(serial: number): Order {
  const change = { kind: 'revokeSerial', serial: serial.toString(16) } as const;
  return {
    title: `revoke the certificate ${change.serial}`,
    preview: atCluster(({ calls, clusterId }) => unseen(calls, { kind: 'trustChange', clusterId, change })),
  };
}

export const trustCompanyClients: Order = {
  title: "admit the clients of the company's CA",
  preview: atCluster(async ({ calls, clusterId }) => {
    const files = [(await companyCa()).certificate];
    return unseen(calls, { kind: 'trustChange', clusterId, change: { kind: 'clientCaAdd', files } });
  }),
};

const underCompany = rotate({ ca: COMPANY, authority: true, finish: true });

export const useCompanyCa: Order = {
  ...underCompany,
  async preview(seat) {
    const { certificate, key } = await companyCa();
    const files = [certificate, key];
    if ((await seat.calls.cas.list()).length === 0)
      await seat.calls.cas.add({ name: COMPANY, files, passphrase: null });
    return underCompany.preview(seat);
  },
};

export function keepBackups(days: number): Order {
  return {
    title: `keep backups for ${days} days`,
    preview: atCluster(({ calls, clusterId }) =>
      unseen(calls, { kind: 'backupSettings', clusterId, keep: { hours: 1, days, weeks: 1 } }),
    ),
  };
}

export function alertAfter(seconds: number): Order {
  return {
    title: `alert after ${seconds} s`,
    preview: atCluster(({ calls, clusterId }) =>
      unseen(calls, { kind: 'alertSettings', clusterId, changes: [{ kind: 'configure', afterMs: seconds * 1000 }] }),
    ),
  };
}
