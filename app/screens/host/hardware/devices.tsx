/** The nodes' storage, drawn as a tree from the file system down to the drives, and the network cards. */
import {
  type StorageLayer,
  storageLayerDetails,
  storageLayerKinds,
  storageLayersBelow,
  describeStorageLayerState,
  storageLayerStates,
} from '../../../../cluster-node/shared/contract/host/devices.ts';
import {
  networkCardColumns,
  type DriveHealth,
  type HostHealth,
} from '../../../../electron/contract/monitoring/host-health.ts';
import { cn } from '../../../ui/class-names.ts';
import { HostHealthIcon } from '../../../ui/condition.tsx';
import { Bar } from '../../../ui/figures.tsx';
import { TextWithInlineCode } from '../../../ui/prose.tsx';
import { Table } from '../../../ui/table.tsx';
import { HardwareSectionCard } from './section-card.tsx';

const tones = { ok: 'text-dim', unknown: 'text-dim', warn: 'font-medium text-warn', bad: 'font-medium text-bad' };
/**
 * Tree lines: a vertical line from the parent layer, and a horizontal line to this layer. The vertical line ends at the
 * last child.
 */
const BRANCH =
  'relative ml-2 pl-4 before:absolute before:top-0 before:left-0 before:h-full before:border-l before:border-edge last:before:h-3.5 after:absolute after:top-3.5 after:left-0 after:w-3 after:border-t after:border-edge';

export function StorageDevices({ details: { devices, devicesAtUnixMs, drives } }: { details: HostHealth }) {
  const section = devices ? { found: devices, unknown: null } : null;
  return (
    <HardwareSectionCard
      title="Storage devices"
      section={section}
      at={devicesAtUnixMs ?? null}
      none="Storage devices are shown only for hosts that have a node."
    >
      <div className="grid gap-3" data-testid="storage-chain">
        {devices?.map(({ dataDir, layers }) => (
          <section key={dataDir} aria-label={dataDir}>
            <p className="mb-1 font-mono text-xs text-dim [overflow-wrap:anywhere]">{dataDir}</p>
            <Layers layers={layers} drives={drives} />
          </section>
        ))}
      </div>
    </HardwareSectionCard>
  );
}

function Layers({ layers, drives }: { layers: readonly StorageLayer[]; drives: readonly DriveHealth[] }) {
  const tops = layers.filter(({ depth }) => depth === layers[0]?.depth);
  if (tops.length === 0) return null;
  return (
    <ul>
      {tops.map((layer) => (
        <li key={`${layer.name} ${layer.serial}`} className={cn(layer.depth > 0 && BRANCH)}>
          <LayerLine layer={layer} smart={drives.find(({ serial }) => serial === layer.serial)?.level} />
          <Layers layers={storageLayersBelow(layers, layer)} drives={drives} />
        </li>
      ))}
    </ul>
  );
}

function LayerLine({ layer, smart }: { layer: StorageLayer; smart: DriveHealth['level'] | undefined }) {
  const { kind, name, state, progressRatio, why } = layer;
  const isAiling = state === 'online' && (smart === 'warn' || smart === 'bad');
  const level = isAiling ? smart : storageLayerStates[state].level;
  return (
    <div className="flex gap-2 py-1">
      <HostHealthIcon level={level} className="mt-0.5" />
      <p className="flex min-w-0 flex-wrap items-baseline gap-x-2.5 [overflow-wrap:anywhere]">
        <span>
          {storageLayerKinds[kind]} <b className="font-semibold">{name}</b>
        </span>
        <span className={tones[level]}>
          {describeStorageLayerState(layer)}
          {isAiling && ', but SMART shows a problem'}
        </span>
        {progressRatio !== undefined && <Bar ratio={progressRatio} className="w-24 self-center" />}
        <span className="text-dim">{storageLayerDetails(layer)}</span>
        {state === 'unknown' && why && <TextWithInlineCode className="basis-full text-xs text-dim" text={why} />}
      </p>
    </div>
  );
}

export function NetworkInterfacesCard({ details: { devices, devicesAtUnixMs, reasons } }: { details: HostHealth }) {
  const cards = devices?.[0]?.cards;
  return (
    <HardwareSectionCard
      title="Network interfaces"
      section={cards ? { found: cards, unknown: null } : null}
      at={devicesAtUnixMs ?? null}
      none="The kernel reports no physical network interface, which is typical of a container."
    >
      <Table
        data-testid="network-cards"
        rows={cards ?? []}
        columns={networkCardColumns}
        figures={['speed', 'errors since boot']}
        rowClass={({ name, bond, link }) =>
          bond !== undefined && (link === 'down' || link === 'missing')
            ? tones.bad
            : reasons.some(({ card }) => card === name) && tones.warn
        }
      />
    </HardwareSectionCard>
  );
}
