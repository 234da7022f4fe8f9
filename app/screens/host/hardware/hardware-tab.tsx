/**
 * The state of a host's hardware. Anything that cannot be read is shown as unknown with the reason, never as healthy.
 */
import type { HostHealth } from '../../../../electron/contract/host-health.ts';
import type { HostView } from '../../../../electron/contract/model.ts';
import { isUnsampled } from '../../../live/last-known.ts';
import { Drives } from './drives.tsx';
import { MemoryErrors } from './memory-errors.tsx';
import { NodeWatches } from './node-watches.tsx';
import { Raids } from './raids.tsx';
import { Temperatures } from './temperatures.tsx';

/** `details` null: not loaded. `onAccepted`: called when `details` must be loaded again. */
export function HardwareTab(props: { host: HostView; details: HostHealth | null; onAccepted: () => void }) {
  const { host, details, onAccepted } = props;
  if (isUnsampled(host) && !details?.hardware)
    return <p className="text-dim">Drives, temperatures, memory and RAID are read once {host.name} has a node.</p>;
  if (details === null) return <p className="text-dim">Loading the hardware of {host.name}…</p>;
  const { hardware, hardwareAtUnixMs: at } = details;
  return (
    <>
      <Drives host={host} details={details} onAccepted={onAccepted} />
      <NodeWatches details={details} />
      <div className="grid grid-cols-2 items-start gap-3.5">
        <Temperatures section={hardware?.temperatures ?? null} at={at} />
        <div className="grid gap-3.5">
          <MemoryErrors section={hardware?.memory ?? null} at={at} />
          <Raids section={hardware?.raids ?? null} at={at} />
        </div>
      </div>
    </>
  );
}
