/** One drill: its description or its file, the form that runs it, and the simulator's prediction beside it. */
import { useMutation, useQuery } from '@tanstack/react-query';
import { lazy, Suspense, useEffect, useEffectEvent, useRef, useState } from 'react';
import type { DrillInput, LibraryDrill } from '../../../../electron/contract/drills/drills.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { nodeLabelSelectors } from '../../../../electron/shared/targets.ts';
import { updateDrillDrafts, getDrillDraft, openNewDrillDraft, setDrillDraft } from '../../../dialogs/drills/drafts.ts';
import { useHosts } from '../../../live/fleet.ts';
import { engineCalls, queryClient } from '../../../state/calls.ts';
import { failureOf } from '../../../state/failure.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import type { FormFields } from '../../../ui/use-form.ts';
import { NOTHING_TO_CHANGE, roleObstacle, UNCHECKED_DRILL } from '../../../words/obstacles.ts';
import { DrillForm, parseDrillSeedFields, type DrillSeedFields } from './drill-form.tsx';
import { DrillPredictionCard } from './prediction.tsx';
import { useDrillValidation } from './use-check.ts';

const DrillEditor = lazy(() => import('./drill-editor.tsx'));

const SOURCE = 'The drill';
/** Random seeds stay below this, so that they are short enough to read aloud. */
const RANDOM_SEEDS = 1_000_000;

export interface OpenedDrill {
  /** The drill's name in the library, or the key of a draft. */
  readonly key: string;
  readonly text: string;
  /** undefined: the drill is only a draft. */
  readonly original: LibraryDrill | undefined;
}

export function DrillWorkspace(props: {
  cluster: ClusterView;
  opened: OpenedDrill;
  seeds: FormFields<DrillSeedFields>;
}) {
  const { cluster, opened } = props;
  const { key, original } = opened;
  const [text, setText] = useState(opened.text);
  /** Counts how often the text was replaced from outside the editor. */
  const [replacements, setReplacements] = useState(0);
  const inEditor = useRef(text);
  const [randomSeed] = useState(() => Date.now() % RANDOM_SEEDS);
  const { seed, runs } = parseDrillSeedFields(props.seeds.values, randomSeed);
  // The first measurement is kept, so that preview, prediction and verdict have the same limits.
  const [latencies, setLatencies] = useState<DrillInput['latencies']>();
  const given = { clusterId: cluster.clusterId, text, source: SOURCE, seed: seed ?? randomSeed, latencies };
  const check = useDrillValidation(given, cluster);
  if (latencies === undefined && check.preview?.latencies) setLatencies(check.preview.latencies);
  const { data: grammar } = useQuery(engineCalls.drills.grammar.queryOptions());
  const hosts = useHosts().map(({ name }) => name);
  const relist = () => queryClient.invalidateQueries({ queryKey: engineCalls.drills.list.key() });
  const save = useMutation(
    engineCalls.drills.save.mutationOptions({
      onSuccess: async (saved) => {
        await relist();
        const typed = getDrillDraft(key)?.text ?? saved.text;
        // Text that was typed during the save stays a draft.
        if (typed !== saved.text && saved.name !== key) return;
        setDrillDraft(key, null);
        if (typed !== saved.text) setDrillDraft(key, typed, saved.text);
        updateDrillDrafts({ opened: saved.name });
      },
    }),
  );
  // The text becomes a draft, so an accidental deletion loses nothing.
  const remove = useMutation(
    engineCalls.drills.delete.mutationOptions({
      onSuccess: (deleted) => {
        setDrillDraft(key, null);
        openNewDrillDraft(deleted.text);
        return relist();
      },
    }),
  );
  const edit = (next: string) => {
    inEditor.current = next;
    setText(next);
    setDrillDraft(key, next === original?.text ? null : next, original?.text);
    save.reset();
  };
  const discard = () => {
    if (original === undefined) return setDrillDraft(key, null);
    edit(original.text);
    setReplacements(replacements + 1);
  };
  // Loads changes that another window or the command line has made to the drill. `opened.text` lags behind the typing, so
  // it is ignored unless it matches the stored text.
  const followOthers = useEffectEvent((given: string) => {
    const next = getDrillDraft(key)?.text ?? original?.text;
    if (next !== given || next === inEditor.current) return;
    inEditor.current = next;
    setText(next);
    setReplacements(replacements + 1);
  });
  useEffect(() => queueMicrotask(() => followOthers(opened.text)), [opened.text]);
  const isChanged = text !== original?.text;
  const name = check.isCurrent ? check.preview?.name : undefined;
  const isTaken = save.error !== null && failureOf(save.error).kind === 'drillExists';
  const [isEditing, setEditing] = useState(false);
  if (!isEditing && (isChanged || original.isSaved)) setEditing(true);
  const buttons = !isEditing ? (
    <Button size="sm" onClick={() => setEditing(true)}>
      Edit as YAML
    </Button>
  ) : (
    <span className="-my-1 flex gap-1.5">
      {isChanged && (
        <Button variant="ghost" size="sm" onClick={discard}>
          {original ? 'Discard changes' : 'Discard'}
        </Button>
      )}
      {!isChanged && original.isSaved && (
        <Button
          needsEngine
          variant="ghost"
          size="sm"
          disabled={remove.isPending}
          onClick={() => remove.mutate({ name: key })}
        >
          Delete
        </Button>
      )}
      <Button
        needsEngine
        size="sm"
        variant={isTaken ? 'danger' : isChanged ? 'primary' : 'plain'}
        data-testid="drill-save"
        disabled={save.isPending}
        obstacle={
          isChanged
            ? name === undefined
              ? UNCHECKED_DRILL
              : roleObstacle('This drill', check.preview?.role)
            : NOTHING_TO_CHANGE
        }
        onClick={() => save.mutate({ text, source: SOURCE, replace: isTaken, seen: getDrillDraft(key)?.base })}
      >
        {isTaken ? `Replace ${name}` : !isChanged && original.isSaved ? 'Saved' : 'Save'}
      </Button>
    </span>
  );
  return (
    <>
      <Card title={key} aside={buttons}>
        <div className="grid gap-3">
          <FailureNote failure={save.error ?? remove.error} />
          <div>
            {!isEditing ? (
              <p>{original?.about}</p>
            ) : (
              <div className="h-[clamp(15rem,100vh-32rem,32rem)] overflow-hidden rounded-md border border-edge bg-bg focus-within:border-accent">
                <Suspense>
                  <DrillEditor
                    key={replacements}
                    text={text}
                    vocabulary={
                      grammar
                        ? {
                            grammar,
                            hosts,
                            nodes: [...cluster.nodes.map((node) => node.name), ...nodeLabelSelectors(cluster.nodes)],
                          }
                        : null
                    }
                    marks={check.marks}
                    onChange={edit}
                  />
                </Suspense>
              </div>
            )}
            <output className="mt-1 block text-xs [overflow-wrap:anywhere]" data-testid="drill-problem">
              {check.failure === null ? (
                isEditing && <span className="text-faint">Press Ctrl+Space for suggestions at the cursor.</span>
              ) : (
                <span className="text-bad">{check.failure.message}</span>
              )}
            </output>
          </div>
          <DrillForm {...{ cluster, given, check }} seeds={props.seeds} />
        </div>
      </Card>
      <DrillPredictionCard given={given} runs={runs ?? 1} isValid={check.isCurrent ? check.preview !== null : null} />
    </>
  );
}
