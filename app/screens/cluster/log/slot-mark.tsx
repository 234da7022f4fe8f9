import type { SlotVerdict } from '../../../../electron/contract/monitoring/slots.ts';
import { cn } from '../../../ui/class-names.ts';
import type { SlotMarkKind } from './mark.ts';

/** The shape of each mark. `--lane` is the node's colour. */
const shapes: Record<SlotMarkKind, string> = {
  applied: 'h-4 w-2.5 rounded-[2px] bg-(--lane)',
  decided:
    'h-4 w-2.5 rounded-[2px] border-[1.5px] border-(--lane) bg-linear-to-t from-(--lane) from-50% to-transparent to-50%',
  accepted: 'h-4 w-2.5 rounded-[2px] border-[1.5px] border-(--lane)',
  noOp: 'h-1 w-2.5 rounded-full bg-(--lane)',
  stopEntry: 'size-[9px] rotate-45 rounded-[1px] bg-(--lane)',
  hole: 'size-[9px] rounded-full border-[1.5px] border-warn',
  unwritten: 'h-4 w-2.5 rounded-[2px] border-[1.5px] border-dashed border-(--lane)',
  faulty:
    'size-3.5 text-bad before:block before:text-center before:text-lg before:leading-[13px] before:font-bold before:content-["×"]',
  trimmed: 'h-px w-full bg-edge',
  unknown: 'hatched h-4 w-full',
  none: '',
};

export function SlotMark({ kind, colour }: { kind: SlotMarkKind; colour: string }) {
  return <span aria-hidden className={cn('block shrink-0', shapes[kind])} style={{ ['--lane' as string]: colour }} />;
}

const judgements: Record<SlotVerdict['state'], string> = {
  chosen: 'h-1.5 w-full bg-ok',
  open: 'text-warn before:block before:text-xs before:leading-3 before:font-bold before:content-["?"]',
  notChosen: 'size-1.5 rounded-full border border-dim',
  empty: '',
};

export const slotVerdictLabels: Record<SlotVerdict['state'], string> = {
  chosen: 'chosen',
  open: 'may be chosen',
  notChosen: 'not chosen yet',
  empty: 'empty',
};

export function SlotVerdictMark({ state }: { state: SlotVerdict['state'] }) {
  return <span aria-hidden className={cn('block shrink-0', judgements[state])} />;
}
