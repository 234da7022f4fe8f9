/**
 * The meaning of drive readings. Manufacturers use the numbers of ATA attributes for different things. So a number is
 * only judged if its name matches too. smartctl's database has the manufacturers' names.
 *
 * Sources: Backblaze's drive statistics (5, 187, 188, 197, 198 precede failures), drivedb.h of smartmontools 7.3 for
 * the names, NVMe base specification 2.0 figure 208, SPC-5 for SAS.
 */
import type { Drive } from '../contract/host/hardware.ts';

export interface SmartAttributeMeaning {
  /** Plural noun, shown after a number. */
  readonly what: string;
  /** One sentence that explains an increase since the baseline. */
  readonly onRise: string;
  /** Level if the value was already above 0 in the baseline. null: not judged. */
  readonly standing: 'warn' | 'bad' | null;
  readonly rising: 'warn' | 'bad';
}

const meanings: Readonly<Record<string, SmartAttributeMeaning & { readonly name?: RegExp }>> = {
  'ata-5': {
    name: /^reallocated_sector/i,
    what: 'reallocated sectors',
    onRise: 'The drive is replacing bad sectors with spare ones: its surface or its cells are wearing out.',
    standing: 'warn',
    rising: 'bad',
  },
  'ata-10': {
    name: /spin_retry/i,
    what: 'spin-up retries',
    onRise:
      'The motor does not start on the first attempt: there is a mechanical fault, or the power supply is too weak.',
    standing: 'warn',
    rising: 'bad',
  },
  'ata-184': {
    name: /end-to-end/i,
    what: 'errors between the drive’s cache and its surface',
    onRise: 'Data was corrupted inside the drive.',
    standing: 'warn',
    rising: 'bad',
  },
  'ata-187': {
    name: /uncorrect/i,
    what: 'errors that could not be corrected',
    onRise: 'Reads have failed: the data in those sectors is lost on this drive.',
    standing: 'warn',
    rising: 'bad',
  },
  'ata-197': {
    name: /pending_sector/i,
    what: 'sectors pending reallocation',
    onRise: 'Sectors cannot be read at present; they are reallocated once they are written.',
    standing: 'warn',
    rising: 'bad',
  },
  'ata-198': {
    name: /uncorrect/i,
    what: 'sectors that cannot be read',
    onRise: 'The drive’s own scan found sectors that it cannot read.',
    standing: 'warn',
    rising: 'bad',
  },
  'ata-199': {
    name: /crc/i,
    what: 'transfer errors on the cable',
    onRise: 'The cable, the backplane or its contacts are bad; the drive itself may be fine.',
    standing: null,
    rising: 'warn',
  },
  'nvme-media-errors': {
    what: 'media errors',
    onRise: 'The drive could not recover data.',
    standing: 'warn',
    rising: 'bad',
  },
  'nvme-unsafe-shutdowns': {
    what: 'unsafe shutdowns',
    onRise: 'The drive lost power without warning: the host crashed or lost power.',
    standing: null,
    rising: 'warn',
  },
  'scsi-grown-defects': {
    what: 'grown defects',
    onRise: 'The drive is marking more areas of its surface as bad.',
    standing: 'warn',
    rising: 'bad',
  },
  'scsi-read-uncorrected': {
    what: 'reads that could not be corrected',
    onRise: 'Reads have failed: the data in those sectors is lost on this drive.',
    standing: 'warn',
    rising: 'bad',
  },
  'scsi-write-uncorrected': {
    what: 'writes that could not be corrected',
    onRise: 'Writes have failed.',
    standing: 'warn',
    rising: 'bad',
  },
};

/** Flash has spare cells, because single cells wear out. The manufacturer's threshold says when too few are left. */
const sparesUsed: SmartAttributeMeaning = {
  what: 'worn-out blocks replaced by spare ones',
  onRise: 'The drive has spare blocks for that; its own threshold shows when they run out.',
  standing: null,
  rising: 'warn',
};

/** null: changes of this reading are not judged. */
export function smartMeaningOf(
  { isFlash }: Pick<Drive, 'isFlash'>,
  { key, name }: Pick<Drive['attributes'][number], 'key' | 'name'>,
): SmartAttributeMeaning | null {
  if (key === 'ata-5' && (isFlash === true || /nand|blk|block/i.test(name))) return sparesUsed;
  const meaning = Object.hasOwn(meanings, key) ? meanings[key] : undefined;
  return meaning === undefined || meaning.name?.test(name) === false ? null : meaning;
}

/** The cause of a reading beyond its limit. Only `drive` means that the drive itself is failing. */
export type DriveProblemCause = 'heat' | 'cable' | 'use' | 'drive';

/** The bits of NVMe's critical warning. */
const criticalBits: readonly { readonly text: string; readonly cause: DriveProblemCause }[] = [
  { text: 'spare cells are running out', cause: 'drive' },
  { text: 'the temperature is out of range', cause: 'heat' },
  { text: 'it has become unreliable', cause: 'drive' },
  { text: 'it has become read-only', cause: 'drive' },
  { text: 'its backup of volatile memory has failed', cause: 'drive' },
  { text: 'its persistent memory has become read-only', cause: 'drive' },
];

export function nvmeCriticalWarnings(bits: number): { text: string; cause: DriveProblemCause }[] {
  return criticalBits.filter((_, at) => (bits & (1 << at)) !== 0);
}

/** SPC-5: "warning - specified temperature exceeded", as additional sense code and qualifier. */
export const SCSI_OVERHEAT_SENSE_CODE = 0x0b01;

/** These attributes count usage, not problems: starts, hours, power cycles, retractions and load cycles. */
const counters: ReadonlySet<string> = new Set(['ata-4', 'ata-9', 'ata-12', 'ata-192', 'ata-193']);

/**
 * The cause when an attribute reaches the manufacturer's threshold. Also checks the name, because manufacturers use
 * some numbers for different things.
 */
export function smartAttributeCauseOf({
  key,
  name,
}: {
  readonly key: string;
  readonly name: string;
}): DriveProblemCause {
  if (key === 'ata-194' || /temperature/i.test(name)) return 'heat';
  if (key === 'ata-199') return 'cable';
  return counters.has(key) ? 'use' : 'drive';
}
