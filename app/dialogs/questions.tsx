/** The checkboxes and the typed name that stand above the button of a change. */
import { useState } from 'react';
import { CheckboxField } from '../ui/check-field.tsx';
import { TextField } from '../ui/field.tsx';
import { TextWithInlineCode } from '../ui/prose.tsx';

export interface Checkbox {
  readonly label: string;
  /** What the operator accepts, in sentences. */
  readonly text?: string;
  /** The change can run without it. */
  readonly isOptional?: true;
}

export interface Questions {
  readonly accept?: readonly (false | Checkbox)[];
  /**
   * The operator must type `name`. The label is "Type NAME to confirm that THAT"; `called` replaces NAME if the name
   * must not be shown. `text` stands above the field.
   */
  readonly confirm?: false | { name: string; that?: string; called?: string; text?: string };
}

export interface Answers {
  readonly confirmName: string;
  readonly ticked: readonly Checkbox[];
}

const isSame = (a: Checkbox, b: Checkbox) => a.label === b.label && a.text === b.text;

export const isTicked = (box: Checkbox, { ticked }: Pick<Answers, 'ticked'>) => ticked.some((one) => isSame(one, box));

export function areAnswered({ accept = [], confirm }: Questions, answers: Answers): boolean {
  const areTicked = accept.every((box) => !box || box.isOptional || isTicked(box, answers));
  return areTicked && (!confirm || answers.confirmName === confirm.name);
}

/** The answers count only for the `subject` and the texts for which they were given. */
export function useAnswers({ accept = [], confirm }: Questions, subject: string) {
  const blank = { subject, typed: '', ticked: [] as Checkbox[] };
  const [answers, setAnswers] = useState(blank);
  if (answers.subject !== subject) setAnswers(blank);
  const { typed, ticked } = answers;
  // The name of a key may itself begin or end with a space.
  const confirmName = confirm && typed === confirm.name ? typed : typed.trim();
  const boxes = accept.filter((box) => box !== false);
  const tick = (box: Checkbox, isOn: boolean) =>
    setAnswers({ ...answers, ticked: isOn ? [...ticked, box] : ticked.filter((one) => !isSame(one, box)) });
  const fields = (boxes.length > 0 || confirm) && (
    <div className="-m-1 grid max-h-[40vh] gap-2 overflow-y-auto p-1 [overflow-wrap:anywhere]">
      {boxes.map((box) => (
        <CheckboxField
          key={`${box.label} ${box.text}`}
          label={
            <>
              <b className="font-semibold">{box.label}.</b> {box.text && <TextWithInlineCode text={box.text} />}
            </>
          }
          checked={isTicked(box, answers)}
          onChange={(isOn) => tick(box, isOn)}
        />
      ))}
      {confirm && confirm.text && <TextWithInlineCode className="font-medium text-bad" text={confirm.text} />}
      {confirm && (
        <TextField
          label={`Type ${confirm.called ?? confirm.name} to confirm${confirm.that ? ` that ${confirm.that}` : ''}`}
          className="max-w-md"
          problem={
            [typed, confirmName].some((text) => confirm.name.startsWith(text))
              ? null
              : 'The text you typed does not match.'
          }
          value={typed}
          onChange={(event) => setAnswers({ ...answers, typed: event.target.value })}
        />
      )}
    </div>
  );
  return { answers: { confirmName, ticked }, fields };
}
