/** What the simulator predicts for a drill on the cluster and on variants of it, side by side. */

import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { X } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import type { TableColumns } from '../../../electron/contract/basics/table-columns.ts';
import {
  type WhatIfVariantResult,
  whatIfResultColumns,
  simulationWarnings,
  MAX_WHAT_IF_VARIANTS,
  parseVariantChange,
  type WhatIfVariant,
  whatIfDurationFields,
  variantTitle,
  type WhatIfRequest,
} from '../../../electron/contract/drills/what-if.ts';
import { engineCalls } from '../../state/calls.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { Button } from '../../ui/button.tsx';
import { cn } from '../../ui/class-names.ts';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';
import { Collapsible } from '../../ui/collapsible.tsx';
import { Form } from '../../ui/form.tsx';
import { IconActionButton } from '../../ui/icon-action.tsx';
import { Paragraphs } from '../../ui/prose.tsx';
import { Table } from '../../ui/table.tsx';

const tones = { yes: 'text-bad', sometimes: 'text-warn', no: 'text-ok', unknown: 'text-unknown' };

/** `stoppedMs`: for how long writes stopped in the incident that the drill imitates. */
export function DrillWhatIfPanel({ given, stoppedMs = null }: { given: WhatIfRequest; stoppedMs?: number | null }) {
  const [chosen, setChosen] = useState<WhatIfVariant[]>();
  const { data, error, isFetching } = useQuery(
    engineCalls.drills.whatIf.queryOptions({
      input: { ...given, variants: chosen },
      placeholderData: keepPreviousData,
    }),
  );
  const { answers: known = [], limits = [] } = data ?? {};
  const variants = chosen ?? known.slice(1).map(({ variant }) => variant);
  // A removed row goes at once, before the new answers come.
  const answers = known.filter(({ title }, at) => at === 0 || variants.map(variantTitle).includes(title));
  const without = (title: string) => variants.filter((one) => variantTitle(one) !== title);
  const longestMs = Math.max(1000, ...answers.map(({ figures }) => figures?.writeGapMs ?? 0));
  const problems = answers.flatMap(({ title, problem }) => (problem === null ? [] : `${title}: ${problem}`));
  return (
    <div className="grid gap-3" data-testid="what-if">
      <FailureNote failure={error} />
      {data && (
        <Table
          className="whitespace-nowrap tabular-nums"
          aria-busy={isFetching}
          rows={answers}
          columns={columnsUpTo(longestMs)}
          classes={{ 'what if': 'font-medium whitespace-normal' }}
          keyOf={(one) => one.title}
          renderActions={({ title }) =>
            title !== answers[0]?.title && (
              <IconActionButton icon={X} label={`Remove ${title}`} onClick={() => setChosen(without(title))} />
            )
          }
        />
      )}
      {isFetching && <BusyIndicator>Simulating…</BusyIndicator>}
      <Paragraphs texts={[...simulationWarnings({ stoppedMs }, answers), ...problems]} className="text-xs text-warn" />
      {(data || chosen) && (
        <VariantForm
          isFull={variants.length >= MAX_WHAT_IF_VARIANTS}
          onAdd={(added) => setChosen([...without(variantTitle(added)), added])}
        />
      )}
      {data && (
        <Collapsible title="Simulator assumptions">
          <p className="text-xs text-dim">{limits.join(' ')}</p>
        </Collapsible>
      )}
    </div>
  );
}

const toneOf = ({ figures }: WhatIfVariantResult) => tones[figures?.writesStop ?? 'unknown'];

const columnsUpTo = (longestMs: number): TableColumns<WhatIfVariantResult, ReactNode> => ({
  ...whatIfResultColumns,
  'writes stop': (one) => <b className={cn('font-semibold', toneOf(one))}>{whatIfResultColumns['writes stop'](one)}</b>,
  'write downtime': (one) => (
    <>
      <span className="inline-block min-w-14 pr-2">{whatIfResultColumns['write downtime'](one)}</span>
      <span aria-hidden className={cn('inline-block w-32', toneOf(one))}>
        <span
          className="block h-2 rounded-xs bg-current"
          style={{ width: `${(100 * (one.figures?.writeGapMs ?? 0)) / longestMs}%` }}
        />
      </span>
    </>
  ),
});

const fields = Object.entries({ nodes: { label: 'Nodes' }, leader: { label: 'Leader' }, ...whatIfDurationFields });

/** The fields for one more variant of a cluster. An empty field changes nothing. */
function VariantForm({ isFull, onAdd }: { isFull: boolean; onAdd: (variant: WhatIfVariant) => void }) {
  const [typed, setTyped] = useState<Record<string, string>>({});
  const [isTried, setIsTried] = useState(false);
  const variant: WhatIfVariant = {};
  const problems = new Map<string, string>();
  const filled = Object.entries(typed).filter(([, text]) => text.trim() !== '');
  for (const [key, text] of filled) {
    const change = parseVariantChange(key, text);
    if (typeof change === 'string') problems.set(key, change);
    else Object.assign(variant, change);
  }
  if (isFull)
    return (
      <p className="text-xs text-faint">The limit is {MAX_WHAT_IF_VARIANTS} variants. Remove one to add another.</p>
    );
  return (
    <Form
      className="grid grid-cols-[repeat(6,minmax(0,1fr))_auto] items-start gap-2"
      onSubmit={() => {
        setIsTried(problems.size > 0);
        if (problems.size > 0) return;
        onAdd(variant);
        setTyped({});
      }}
    >
      {fields.map(([key, { label }]) => (
        <TextField
          key={key}
          label={label}
          placeholder="unchanged"
          value={typed[key] ?? ''}
          problem={isTried ? problems.get(key) : null}
          onChange={({ target }) => setTyped({ ...typed, [key]: target.value })}
        />
      ))}
      <Button
        needsEngine
        type="submit"
        className="mt-5"
        obstacle={filled.length === 0 && 'Enter a value in at least one field.'}
      >
        Add variant
      </Button>
    </Form>
  );
}
