/**
 * The arguments and output of smartctl (smartctl(8), --json, from 7.0 on), parsed into one shape for all kinds of
 * drives. Pure.
 */
import * as z from 'zod';
import type { Drive } from '../contract/host/hardware.ts';

export interface DriveAddress {
  /** "/dev/sda", "/dev/bus/0". */
  readonly device: string;
  /** "auto" leaves it to smartctl. */
  readonly type: string;
}

/** Sleeping drives are not woken. SAS drives report errors and wear in logs of their own. */
export const smartctlArguments: readonly string[] = [
  '--json=c',
  '--nocheck=standby',
  '--info',
  '--health',
  '--attributes',
  '--log=error',
  '--log=ssd',
];

const count = z.number().optional();
const counterSchema = z.object({ total_uncorrected_errors: count, total_errors_corrected: count }).optional();

const answerSchema = z.object({
  smartctl: z.object({
    exit_status: z.number().optional(),
    messages: z.array(z.object({ string: z.string() })).optional(),
  }),
  device: z.object({ type: z.string(), protocol: z.string() }).partial().optional(),
  model_name: z.string().optional(),
  scsi_model_name: z.string().optional(),
  serial_number: z.string().optional(),
  user_capacity: z.object({ bytes: z.number() }).optional(),
  /** Zero for a solid-state drive. */
  rotation_rate: count,
  power_on_time: z.object({ hours: z.number() }).partial().optional(),
  temperature: z.object({ current: z.number() }).partial().optional(),
  smart_status: z
    .object({ passed: z.boolean(), scsi: z.object({ asc: z.number(), ascq: z.number() }) })
    .partial()
    .optional(),
  ata_smart_attributes: z
    .object({
      table: z.array(
        z.object({
          id: z.number(),
          name: z.string(),
          value: count,
          thresh: count,
          flags: z.object({ prefailure: z.boolean() }).partial().optional(),
          raw: z.object({ value: z.number(), string: z.string().optional() }),
        }),
      ),
    })
    .optional(),
  ata_device_statistics: z
    .object({
      pages: z.array(
        z.object({ number: count, table: z.array(z.object({ offset: count, value: count })).default([]) }),
      ),
    })
    .optional()
    .catch(undefined),
  nvme_smart_health_information_log: z.record(z.string(), z.unknown()).optional(),
  scsi_grown_defect_list: count,
  scsi_percentage_used_endurance_indicator: count,
  scsi_error_counter_log: z
    .object({ read: counterSchema, write: counterSchema, verify: counterSchema })
    .partial()
    .optional(),
});
type Answer = z.infer<typeof answerSchema>;

const MAX_ATTRIBUTES = 64;

/** Never throws: output that cannot be parsed yields an unknown drive, with the reason. */
export function parseSmartctlDrive(json: string, at: DriveAddress): Drive {
  const answer = parse(answerSchema, json, inOneSpelling);
  if (!answer) return unknownDrive(at, 'the output of smartctl could not be parsed');
  const attributes = [...ofAtaStatistics(answer), ...ofAta(answer), ...ofNvme(answer), ...ofScsi(answer)].slice(
    0,
    MAX_ATTRIBUTES,
  );
  const passed = answer.smart_status?.passed ?? null;
  const model = answer.model_name ?? answer.scsi_model_name ?? null;
  if (passed !== false && isRaidVolume({ model }))
    return { ...unknownDrive(at, 'it is the volume of a RAID controller, which hides its drives'), model };
  return {
    device: at.device,
    type: answer.device?.type ?? at.type,
    protocol: answer.device?.protocol ?? null,
    model,
    serial: answer.serial_number ?? null,
    capacityBytes: answer.user_capacity?.bytes ?? null,
    powerOnHours: answer.power_on_time?.hours ?? null,
    celsius: answer.temperature?.current ?? null,
    isFlash: answer.rotation_rate === undefined ? null : answer.rotation_rate === 0,
    passed,
    attributes,
    ...(passed === null && attributes.length === 0 ? whyNot(answer) : { unknown: null }),
  };
}

const RAID_MODELS = [
  /logical volume|raid/i,
  /^(lsi|avago|broadcom|adaptec|asr\d*|smc)\b/i,
  // Dell
  /\b(perc|dellboss|boss-[ns]\d)\b/i,
  // HPE
  /\b(ns|mr|sr)\d{3}[ie]\b/i,
  // Lenovo
  /\bthinksystem m\.2|\bnvme 2-bay\b/i,
];

/** A RAID volume reports good health, whatever the state of its drives. */
export function isRaidVolume({ model }: Pick<Drive, 'model'>): boolean {
  return RAID_MODELS.some((pattern) => pattern.test(model ?? ''));
}

/** Volumes of iSCSI targets, hypervisors and clouds. Some of them make up SMART values. */
const VOLUME_MODELS = /virtual|iscsi|^lio-org|elastic block stor|persistentdisk|nvme_card-pd|msft nvme accelerator/i;

/** Whether attaching and detaching the device is routine. A SCSI volume passes SMART without measuring anything. */
export function isDetachableDrive({
  isExternal,
  model,
  protocol,
  passed,
  attributes,
  celsius,
  powerOnHours,
}: Drive): boolean {
  const measuresNothing =
    protocol === 'SCSI' && passed === true && attributes.length === 0 && !celsius && !powerOnHours;
  return isExternal === true || measuresNothing || VOLUME_MODELS.test(model ?? '');
}

export function unknownDrive({ device, type }: DriveAddress, why: string): Drive {
  const nothing = {
    protocol: null,
    model: null,
    serial: null,
    capacityBytes: null,
    powerOnHours: null,
    celsius: null,
    isFlash: null,
  };
  return { device, type, ...nothing, passed: null, attributes: [], unknown: why };
}

function whyNot({ smartctl }: Answer): Pick<Drive, 'unknown' | 'obstacle'> {
  const said = smartctl.messages?.map((message) => message.string).join('; ') ?? '';
  if (/permission denied|operation not permitted/i.test(said))
    return { obstacle: 'needsRoot', unknown: 'its SMART data can be read by root only' };
  if (/STANDBY|SLEEP/.test(said))
    return { obstacle: 'asleep', unknown: 'it is in standby, and is not woken to read SMART data' };
  return { unknown: said === '' ? 'it reports no SMART data' : `smartctl says: ${said}` };
}

/** The "Percentage Used Endurance Indicator" of ACS-3. */
function ofAtaStatistics({ ata_device_statistics: statistics }: Answer): Drive['attributes'] {
  const used = statistics?.pages.find(({ number }) => number === 7)?.table.find(({ offset }) => offset === 8)?.value;
  return used === undefined ? [] : [plain('ata-percentage-used', 'percentage-used', used)];
}

function ofAta({ ata_smart_attributes }: Answer): Drive['attributes'] {
  return (ata_smart_attributes?.table ?? []).map(({ id, name, value, thresh, flags, raw }) => ({
    key: `ata-${id}`,
    name,
    value: countIn(raw),
    normalised: value ?? null,
    threshold: thresh ?? null,
    isPrefail: flags?.prefailure ?? null,
  }));
}

/**
 * Many drives pack several numbers into the six bytes of a raw value: a count beside others, a temperature with its
 * extremes. smartctl decodes them and writes the main one first ("35 (Min/Max 20/45)").
 */
function countIn({ value, string = '' }: { value: number; string?: string | undefined }): number {
  const [first] = /^\d+(?![\dx])/.exec(string) ?? [];
  return first === undefined ? value : Number(first);
}

function ofNvme({ nvme_smart_health_information_log: log = {} }: Answer): Drive['attributes'] {
  return Object.entries(log).flatMap(([name, value]) =>
    typeof value === 'number' ? [plain(`nvme-${name.replaceAll('_', '-')}`, name, value)] : [],
  );
}

function ofScsi(answer: Answer): Drive['attributes'] {
  const log = answer.scsi_error_counter_log;
  const why = answer.smart_status?.scsi;
  const found: readonly (readonly [string, number | undefined])[] = [
    ['scsi-exception', why && why.asc * 256 + why.ascq],
    ['scsi-grown-defects', answer.scsi_grown_defect_list],
    ['scsi-percentage-used', answer.scsi_percentage_used_endurance_indicator],
    ['scsi-read-uncorrected', log?.read?.total_uncorrected_errors],
    ['scsi-write-uncorrected', log?.write?.total_uncorrected_errors],
    ['scsi-verify-uncorrected', log?.verify?.total_uncorrected_errors],
    ['scsi-read-corrected', log?.read?.total_errors_corrected],
  ];
  return found.flatMap(([key, value]) => (value === undefined ? [] : [plain(key, key.slice('scsi-'.length), value)]));
}

function plain(key: string, name: string, value: number): Drive['attributes'][number] {
  return { key, name, value, normalised: null, threshold: null, isPrefail: null };
}

const scanSchema = z.object({ devices: z.array(z.object({ name: z.string(), type: z.string() })).optional() });

/** The drives that `smartctl --scan` finds by itself. */
export function parseSmartctlScan(json: string): DriveAddress[] {
  return (parse(scanSchema, json)?.devices ?? []).map(({ name, type }) => ({ device: name, type }));
}

/** smartctl 7.3 has spaces and capitals in some names; later versions use underscores and lower case. */
function inOneSpelling(answer: unknown): unknown {
  const named = z.record(z.string(), z.unknown()).parse(answer);
  return Object.fromEntries(
    Object.entries(named).map(([name, value]) => [name.toLowerCase().replace(/[^a-z0-9]+/g, '_'), value]),
  );
}

function parse<T>(schema: z.ZodType<T>, json: string, prepare = (answer: unknown) => answer): T | null {
  try {
    return schema.parse(prepare(JSON.parse(json)));
  } catch {
    return null;
  }
}
