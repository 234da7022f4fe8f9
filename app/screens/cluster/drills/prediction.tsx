/** What the simulator predicts for the drill on this cluster. It follows the text while it is typed. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import {
  type DrillInput,
  LATE_WRITES_EXPLANATION,
  type DrillPrediction,
  seedOfRepetition,
} from '../../../../electron/contract/drills/drills.ts';
import { DrillWhatIfPanel } from '../../../dialogs/drills/what-if.tsx';
import { engineCalls, debouncedQuery } from '../../../state/calls.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { ExpectationsTable, DrillStepsTable, DrillVerdictBadge } from './parts.tsx';

/** The debounce delay. It is longer than for the drill's validation, because each prediction starts a process. */
const TYPING_MS = 400;
/** A chart with fewer one-second bars than this is not informative. */
const MIN_BARS = 5;

/** `isValid` null: the text is not checked yet. */
export function DrillPredictionCard({
  given,
  runs,
  isValid,
}: {
  given: DrillInput;
  runs: number;
  isValid: boolean | null;
}) {
  const subject = JSON.stringify([given, runs]);
  const [repeated, setRepeated] = useState<{ subject: string; done: number } | null>(null);
  const wanted = repeated?.subject === subject ? runs : 1;
  const simulate = async ({ signal }: { signal: AbortSignal }) => {
    const { clusterId, ...file } = given;
    for (let done = 1; ; done++) {
      const seed = seedOfRepetition(given.seed, done - 1);
      const prediction = await engineCalls.drills.simulate.call({ ...file, seed, on: { clusterId } }, { signal });
      if (done === wanted || prediction.verdict !== 'pass') return { prediction, seed, done };
      setRepeated((before) => before && { ...before, done });
    }
  };
  const { data, error, isFetching, isPlaceholderData } = useQuery(
    debouncedQuery(TYPING_MS, {
      queryKey: ['prediction', given, wanted],
      queryFn: simulate,
      enabled: isValid === true,
      placeholderData: keepPreviousData,
    }),
  );
  const progress = wanted > 1 ? `Simulating run ${(repeated?.done ?? 0) + 1} of ${runs}…` : 'Simulating…';
  return (
    <Card
      title="Prediction"
      testId="drill-prediction"
      aside={
        isFetching ? (
          <BusyIndicator className="h-4">{progress}</BusyIndicator>
        ) : (
          data && `simulated with seed ${data.seed}`
        )
      }
    >
      <FailureNote failure={error} />
      {isValid === false && <p className="text-dim">Correct the errors in the drill file to see a prediction.</p>}
      {data && isValid !== false && (
        <div className={cn('grid gap-3', isPlaceholderData && 'grayscale')} aria-busy={isPlaceholderData}>
          <DrillVerdictBadge {...data.prediction} testId="predicted-verdict" />
          {data.done > 1 && <p className="text-dim">Earlier runs that passed: {data.done - 1}.</p>}
          {runs > 1 && (wanted === 1 || isFetching) && (
            <Button
              needsEngine
              size="sm"
              className="justify-self-start"
              onClick={() => setRepeated(wanted > 1 ? null : { subject, done: 0 })}
            >
              {wanted > 1 ? 'Stop simulating' : `Simulate all ${runs} runs`}
            </Button>
          )}
          <Writes {...data.prediction} />
          <LateWrites {...data.prediction} />
          <DrillStepsTable {...data.prediction} />
          <WhatIfButton given={given} />
          <Collapsible title="Criteria and assumptions">
            <ExpectationsTable {...data.prediction} />
            <p className="text-xs text-dim">{data.prediction.limits.join(' ')}</p>
          </Collapsible>
        </div>
      )}
    </Card>
  );
}

function LateWrites({ figures: { lateWrites } }: DrillPrediction) {
  if (!lateWrites) return null;
  return <p className="text-xs text-dim">{`Late writes: ${lateWrites}. ${LATE_WRITES_EXPLANATION}`}</p>;
}

function Writes({ figures: { seconds }, faults }: DrillPrediction) {
  if (seconds.length < MIN_BARS) return null;
  const most = Math.max(1, ...seconds.map(({ writes }) => writes));
  return (
    <figure>
      <svg
        aria-hidden
        viewBox={`0 0 ${seconds.length} 1`}
        preserveAspectRatio="none"
        className="h-16 w-full border-b border-edge"
      >
        {faults.map(({ title, fromMs, toMs }) => (
          <rect
            key={`${fromMs} ${title}`}
            x={fromMs / 1000}
            width={(toMs - fromMs) / 1000}
            height={1}
            className="fill-fault/20"
          />
        ))}
        {seconds.map(({ second, writes }, at) => {
          const height = (0.9 * writes) / most;
          return (
            <rect key={second} x={at + 0.15} y={1 - height} width={0.7} height={height} className="fill-accent/70" />
          );
        })}
      </svg>
      <figcaption className="mt-1 text-xs text-faint">
        Writes per second over {seconds.length} s (peak {most}); faults shaded
      </figcaption>
    </figure>
  );
}

function WhatIfButton({ given }: { given: DrillInput }) {
  const [open, setOpen] = useState(false);
  return (
    <>
      <Button needsEngine size="sm" className="justify-self-start" onClick={() => setOpen(true)}>
        What if…
      </Button>
      <Dialog
        open={open}
        onClose={() => setOpen(false)}
        size="xl"
        title="What if"
        description="Simulates this drill with other settings and cluster layouts, so that you can compare the results. No host is affected."
      >
        <DrillWhatIfPanel given={given} />
      </Dialog>
    </>
  );
}
