/**
 * How much of its rated life a solid-state drive has used. NVMe, SAS and newer SATA drives have a standard figure.
 * Other SATA drives have an attribute of their maker, which is recognised by its name in smartctl's drivedb.h.
 */
import type { Drive } from '../contract/host/hardware.ts';

const STANDARD = new Set(['nvme-percentage-used', 'scsi-percentage-used', 'ata-percentage-used']);
const LIFE_LEFT = /life(time)?_(left|remain)|remaining_life/i;
const LIFE_USED = /life(time)?_used/i;
/** smartctl gives these names to unknown drives too, and some of those always report 0. */
const WEAR = /^(media_wearout_indicator|wear_leveling_count)$/i;
/** Western Digital counts this attribute up on some drives, and down on others. */
const AMBIGUOUS = 'ata-230';
/**
 * Caps the percentage from a manufacturer's attribute. Such an attribute is not standardized, so it must never mark a
 * drive as bad.
 */
const MAX_BY_MAKER = 99;

/** null: the drive does not say. */
export function driveLifeUsedPercent({ attributes, isFlash }: Pick<Drive, 'attributes' | 'isFlash'>): number | null {
  const standard = attributes.find(({ key }) => STANDARD.has(key));
  if (standard !== undefined) return standard.value;
  const figures = isFlash === false ? [] : attributes.flatMap((attribute) => usedByMaker(attribute) ?? []);
  return figures.length === 0 ? null : Math.min(MAX_BY_MAKER, Math.max(...figures));
}

function usedByMaker({ key, name, value, normalised }: Drive['attributes'][number]): number | null {
  if (normalised === null || normalised > 100 || key === AMBIGUOUS) return null;
  if (WEAR.test(name)) return normalised === 0 ? null : 100 - normalised;
  if (LIFE_USED.test(name)) return value <= 255 ? value : null;
  if (!LIFE_LEFT.test(name)) return null;
  // Some drives leave the normalised value at 100 and count down in the raw value. Others keep a flag of 0 or 1 in the raw
  // value.
  return 100 - (normalised === 100 && value > 1 && value < 100 ? value : normalised);
}
