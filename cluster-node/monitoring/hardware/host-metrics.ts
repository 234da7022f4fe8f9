/** What a node knows of its host, for Prometheus. What it cannot read has no series. */
import { hostComponents } from '../../shared/contract/host/host-report.ts';
import { smartMeaningOf } from '../../shared/judgement/drive-meaning.ts';
import { driveLifeUsedPercent } from '../../shared/judgement/drive-wear.ts';
import type { PrometheusExposition } from '../metrics/exposition.ts';
import type { HostMonitor } from './host-monitor.ts';

type Row = readonly [labels: Readonly<Record<string, string>>, value: number | null];

export function writeHostMetrics(text: PrometheusExposition, host: HostMonitor): void {
  putFindings(text, host);
  putKernel(text, host);
  putDrives(text, host);
}

function putFindings(
  text: PrometheusExposition,
  { report: { findings, smart }, hardware, space, devices: { devices } }: HostMonitor,
): void {
  const isRead = {
    drive: smart.drives > 0,
    array:
      hardware.raids.unknown === null ||
      (devices?.layers.length && devices.layers.every(({ state }) => state !== 'unknown')),
    network: devices?.cards.length,
    memory: hardware.memory.unknown === null,
    temperature: hardware.temperatures.unknown === null,
    space: space !== null,
  };
  const rows = hostComponents.flatMap((part) =>
    ['warn', 'bad'].map((level): Row => {
      const { length } = findings.filter((one) => one.part === part && one.level === level);
      return [{ part, level }, length > 0 || isRead[part] ? length : null];
    }),
  );
  put(text, ['synod_host_findings', 'Problems that this node finds on its host.'], rows);
}

function putKernel(
  text: PrometheusExposition,
  { hardware: { raids, memory, temperatures }, space }: HostMonitor,
): void {
  text.gauge('synod_data_disk_size_bytes', 'Size of the file system with the data.', space?.totalBytes ?? null);
  text.gauge(
    'synod_data_disk_free_bytes',
    'Space available to the node on the data file system.',
    space?.freeBytes ?? null,
  );
  const missing = raids.found.map(
    ({ name, disks, working }): Row => [{ array: name }, disks === null || working === null ? null : disks - working],
  );
  put(text, ['synod_raid_missing_disks', 'Disks missing from a software RAID array.'], missing);
  text.samples(
    { name: 'synod_memory_errors_total', help: 'Memory errors since the host booted.', type: 'counter' },
    memory.found.flatMap((one) =>
      (['corrected', 'uncorrected'] as const).map((kind) => ({
        labels: { controller: one.name, kind },
        value: one[kind],
      })),
    ),
  );
  const bySensor = Map.groupBy(temperatures.found, ({ sensor }) => sensor);
  const hottest = [...bySensor].map(([sensor, all]): Row => [{ sensor }, Math.max(...all.map((one) => one.celsius))]);
  put(text, ['synod_host_temperature_celsius', 'The hottest of the sensors with this name.'], hottest);
}

function putDrives(text: PrometheusExposition, { drives: { fresh, report } }: HostMonitor): void {
  const readAtSeconds = report.readAtUnixMs === null ? null : report.readAtUnixMs / 1000;
  text.gauge('synod_drives_read_timestamp_seconds', 'When SMART was last read, in seconds since 1970.', readAtSeconds);
  const drives = fresh.map((drive) => ({ ...drive, at: { device: drive.device, type: drive.type } }));
  const passing = drives.map(({ at, passed }): Row => [at, passed === null ? null : Number(passed)]);
  put(text, ['synod_drive_passed', 'Whether a drive passes its own assessment.'], passing);
  const heat = drives.map(({ at, celsius }): Row => [at, celsius]);
  put(text, ['synod_drive_temperature_celsius', 'Temperature of a drive.'], heat);
  const wear = drives.map((drive): Row => {
    const used = driveLifeUsedPercent(drive);
    return [drive.at, used === null ? null : used / 100];
  });
  put(text, ['synod_drive_life_used_ratio', 'Used share of the rated write endurance.'], wear);
  const defects = drives.flatMap((drive) =>
    drive.attributes
      .filter((attribute) => smartMeaningOf(drive, attribute) !== null)
      .map(({ key, value }): Row => [{ ...drive.at, attribute: key }, value]),
  );
  put(text, ['synod_drive_defects', 'SMART counters that are monitored for increases.'], defects);
}

function put(text: PrometheusExposition, [name, help]: readonly [string, string], rows: readonly Row[]): void {
  const samples = rows.map(([labels, value]) => ({ labels, value }));
  text.samples({ name, help, type: 'gauge' }, samples);
}
