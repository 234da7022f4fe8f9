/** The commands that change a host, or what running nodes are told. */
import { atCluster, hostIdOf, type Order } from './order.ts';

const why = null;

export function reboot(host: string): Order {
  return {
    title: `reboot ${host}`,
    preview: atCluster((seat) => ({
      run: () => seat.calls.maintenance.reboot({ hostIds: [hostIdOf(seat, host)], waitMs: 40_000, why }),
    })),
  };
}

export function revoke(serial: number): Order {
  const change = { kind: 'revokeSerial', serial: serial.toString(16) } as const;
  return {
    title: `revoke the certificate ${change.serial}`,
    preview: atCluster(({ calls, clusterId }) => ({ run: () => calls.cas.change({ clusterId, change, why }) })),
  };
}

export function keepBackups(days: number): Order {
  return {
    title: `keep backups for ${days} days`,
    preview: atCluster(({ calls, clusterId }) => ({
      run: () => calls.backups.configure({ clusterId, keep: { hours: 1, days, weeks: 1 }, why }),
    })),
  };
}

export function alertAfter(seconds: number): Order {
  return {
    title: `alert after ${seconds} s`,
    preview: atCluster(({ calls, clusterId }) => ({
      run: () => calls.alerts.change({ clusterId, changes: [{ kind: 'configure', afterMs: seconds * 1000 }], why }),
    })),
  };
}
