/**
 * Shows questions of a login or a command on a host, one at a time. A question that was declined does not open again by
 * itself: a line at the bottom lists it. It opens again when the operator starts an operation, because the engine asks
 * again at each attempt.
 */
import { KeyRound } from 'lucide-react';
import { useState } from 'react';
import { createPortal } from 'react-dom';
import { pluralizeWithCommas } from '../../cluster-node/shared/contract/common/wording.ts';
import type { OperatorPrompt } from '../../electron/contract/model/login.ts';
import { ChangeDialog } from '../dialogs/change-dialog.tsx';
import { isOperationRunning, useOperations } from '../live/operations.ts';
import { pendingPrompts } from '../live/prompts.ts';
import { engineCalls } from '../state/calls.ts';
import { engineClient } from '../state/connection.ts';
import { useStore } from '../state/store.ts';
import { Button } from '../ui/button.tsx';
import { CheckboxField } from '../ui/check-field.tsx';
import { TextField } from '../ui/field.tsx';

const keyOf = ({ kind, about }: OperatorPrompt): string => `${kind} ${about}`;

export function PromptDialogs() {
  const open = useStore(pendingPrompts);
  const [putOff, setPutOff] = useState<ReadonlySet<string>>(new Set());
  const begun = useOperations().filter(isOperationRunning).length;
  const [begunBefore, setBegunBefore] = useState(begun);
  // A newly started operation may ask again.
  if (begun !== begunBefore) {
    setBegunBefore(begun);
    if (begun > begunBefore) setPutOff(new Set());
  }
  const shown = open.find((prompt) => !putOff.has(keyOf(prompt))) ?? null;
  const waiting = open.filter((prompt) => putOff.has(keyOf(prompt)));
  const decline = (prompt: OperatorPrompt) => {
    setPutOff(new Set([...putOff, keyOf(prompt)]));
    void engineClient()
      .prompts.answer({ promptId: prompt.promptId, answers: null, keep: false })
      .catch(() => undefined);
  };
  return (
    <>
      {waiting.length > 0 && (
        <Waiting
          // A new key creates the element again, which puts it in front of a dialog that was opened meanwhile.
          key={waiting.map(({ promptId }) => promptId).join()}
          hosts={waiting.map(({ host }) => host)}
          onAnswer={() => setPutOff(new Set())}
        />
      )}
      {shown !== null && (
        <PromptDialog
          key={shown.promptId}
          prompt={shown}
          alike={open.filter((other) => other.kind === shown.kind && other.promptId !== shown.promptId)}
          onDecline={() => decline(shown)}
        />
      )}
    </>
  );
}

function Waiting({ hosts, onAnswer }: { hosts: readonly string[]; onAnswer: () => void }) {
  return createPortal(
    <aside
      aria-label="Pending prompts"
      className="fixed right-4 bottom-12 z-60 flex items-center gap-3 rounded-lg border border-warn/50 bg-panel px-3 py-2 shadow-xl shadow-black/30"
    >
      <KeyRound aria-hidden className="size-4 text-warn" />
      {pluralizeWithCommas(hosts.length, 'host')} {hosts.length === 1 ? 'is' : 'are'} waiting for an answer:{' '}
      {hosts.join(', ')}
      <Button size="sm" onClick={onAnswer}>
        Answer…
      </Button>
    </aside>,
    document.body,
  );
}

/** `alike`: other open questions of the same kind. The same answer can be used for them. */
function PromptDialog(props: { prompt: OperatorPrompt; alike: readonly OperatorPrompt[]; onDecline: () => void }) {
  const { prompt } = props;
  const [answers, setAnswers] = useState<readonly string[]>(prompt.fields.map(() => ''));
  const [keep, setKeep] = useState(false);
  const [forAll, setForAll] = useState(false);

  const alike = prompt.kind === 'questions' ? [] : props.alike;
  return (
    <ChangeDialog
      onClose={props.onDecline}
      terms={{ closeLabel: 'Not now', runsOnEnter: true }}
      size="sm"
      title={titleOf(prompt)}
      description={<span className="font-mono text-xs">{prompt.about}</span>}
      verb="Answer"
      testId="prompt-answer"
      order={answers.includes('') ? null : [prompt, ...(forAll ? alike : [])]}
      run={async (asking) => {
        for (const { promptId } of asking)
          await engineCalls.prompts.answer.call({ promptId, answers: [...answers], keep });
      }}
      result={{
        // The engine withdraws the question, which closes the dialog.
        onDone: () => undefined,
      }}
    >
      <div className="grid gap-3" data-testid="prompt">
        {prompt.title !== '' && <p className="whitespace-pre-wrap text-dim">{prompt.title}</p>}
        {prompt.fields.map(({ text, echo }, at) => (
          <TextField
            // oxlint-disable-next-line react/no-array-index-key -- two questions may have the same words
            key={at}
            label={text.trim().replace(/:$/, '') || 'Answer'}
            type={echo ? 'text' : 'password'}
            problem={at === 0 && prompt.wasWrong ? 'The last answer was not accepted.' : null}
            value={answers[at] ?? ''}
            onChange={(event) => setAnswers(answers.with(at, event.target.value))}
          />
        ))}
        {alike.length > 0 && (
          <CheckboxField
            label={`Use the same answer for ${alike.map(({ host }) => host).join(', ')}`}
            hint="These hosts are also waiting for an answer. A wrong password counts as a failed login on each host."
            checked={forAll}
            onChange={setForAll}
          />
        )}
        {prompt.kind !== 'questions' && (
          <CheckboxField
            label="Save the secret in this computer's keyring"
            hint={
              prompt.canKeep
                ? 'If you do not save the secret, you must enter it again after Synod restarts.'
                : 'No keyring is available, so the secret is kept only until Synod exits.'
            }
            disabled={!prompt.canKeep}
            checked={keep}
            onChange={setKeep}
          />
        )}
      </div>
    </ChangeDialog>
  );
}

function titleOf({ kind, host }: OperatorPrompt): string {
  switch (kind) {
    case 'passphrase':
      return `Passphrase of the key for ${host}`;
    case 'password':
      return `Password for ${host}`;
    case 'sudo':
      return `Password for sudo on ${host}`;
    case 'questions':
      return `Question from ${host}`;
  }
}
