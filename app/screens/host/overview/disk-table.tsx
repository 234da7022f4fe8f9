/** All disks with their space, forecast and latency. */

import { formatBytes, formatPercent } from '../../../../cluster-node/contract/wording.ts';
import type { Forecast, HostHealth } from '../../../../electron/contract/host-health.ts';
import type { HostView } from '../../../../electron/contract/model.ts';
import { knownOfHost } from '../../../live/last-known.ts';
import { useSecond } from '../../../state/clock.ts';
import { Card } from '../../../ui/card.tsx';
import { Age, Figure, Share } from '../../../ui/figures.tsx';
import { TableHead } from '../../../ui/table-head.tsx';
import { formatMs } from '../../../words/format.ts';
import { forecastInWords } from './forecast.ts';

type Disk = NonNullable<HostView['sample']>['disks'][number];

const columns = ['disk', 'used', 'free', 'full', 'inodes', 'read', 'write', 'flush', 'queue', 'busy'];

export function DiskTable({ host, details }: { host: HostView; details: HostHealth | null }) {
  const { sample, atUnixMs: at } = knownOfHost(host);
  const disks = sample?.disks ?? [];
  return (
    <Card title="Disks" testId="disks" aside={<Age at={at} />}>
      {disks.length === 0 && <p className="text-dim">The disks of this host are unknown.</p>}
      {disks.length > 0 && (
        <div className="overflow-x-auto">
          <table className="w-full border-collapse text-left whitespace-nowrap">
            <TableHead columns={columns} />
            <tbody>
              {disks.map((disk) => (
                <DiskRow key={disk.mountPoint} disk={disk} at={at} details={details} />
              ))}
            </tbody>
          </table>
        </div>
      )}
    </Card>
  );
}

function DiskRow({ disk, at, details }: { disk: Disk; at: number | null; details: HostHealth | null }) {
  const known = details?.disks.find(({ mountPoint }) => mountPoint === disk.mountPoint);
  return (
    <tr className="border-t border-line">
      <th scope="row" className="py-1.5 pr-3 font-normal">
        <span className="font-medium">{disk.mountPoint}</span>
        {disk.holdsData && (
          <span className="ml-2 rounded border border-line px-1.5 text-2xs text-dim">nodes' data</span>
        )}
        {disk.readOnly === true && <span className="ml-2 text-warn">read-only</span>}
        <span className="block font-mono text-2xs text-faint">
          {disk.device} · {disk.fileSystem}
        </span>
      </th>
      <DiskCells disk={disk} at={at} forecast={known?.forecast ?? null} />
    </tr>
  );
}

function DiskCells({ disk, at, forecast }: { disk: Disk; at: number | null; forecast: Forecast | null }) {
  const { totalBytes, freeBytes } = disk;
  const now = useSecond();
  const full = forecast === null ? null : forecastInWords(forecast, now);
  return (
    <>
      <td className="pr-3">
        <Share ratio={shareOf(totalBytes, freeBytes)} at={at} isHigh={(shareOf(totalBytes, freeBytes) ?? 0) >= 0.85} />
      </td>
      <td className="pr-3">
        <Figure
          value={
            <>
              {freeBytes === null ? notTold : formatBytes(freeBytes)}
              {totalBytes !== null && <span className="text-faint"> of {formatBytes(totalBytes)}</span>}
            </>
          }
          at={at}
        />
      </td>
      <td className="pr-3 whitespace-normal" title={full?.basis}>
        {full === null ? <span className="text-faint">…</span> : full.text}
      </td>
      <td className="pr-3">
        <Figure value={inodes(disk)} at={at} />
      </td>
      <Latency ms={disk.readLatencyMs} at={at} />
      <Latency ms={disk.writeLatencyMs} at={at} />
      <Latency ms={disk.flushLatencyMs} at={at} />
      <td className="pr-3">
        <Figure value={disk.queueDepth === null ? notTold : disk.queueDepth.toFixed(1)} at={at} />
      </td>
      <td className="pr-3">
        <Figure value={disk.busyRatio === null ? notTold : formatPercent(disk.busyRatio)} at={at} />
      </td>
    </>
  );
}

const notTold = <span className="text-faint">–</span>;

/** `ms` null: there was no such request in the last second, or the kernel does not measure it. */
function Latency({ ms, at }: { ms: number | null; at: number | null }) {
  return (
    <td className="pr-3">
      {ms === null ? <Figure value={notTold} at={at} /> : <Figure value={formatMs(ms)} unit="ms" at={at} />}
    </td>
  );
}

function inodes({ inodesTotal, inodesFree }: Disk) {
  const ratio = shareOf(inodesTotal, inodesFree);
  return ratio === null ? notTold : formatPercent(ratio);
}

function shareOf(total: number | null, free: number | null): number | null {
  return total === null || free === null || total <= 0 ? null : 1 - free / total;
}
