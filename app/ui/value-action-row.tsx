import type { ReactNode } from 'react';
import type { Need } from '../state/person.ts';
import { Button } from './button.tsx';

/** A value, and the button that opens its dialog. */
export function ValueActionRow(props: {
  title: string;
  verb: string;
  said: ReactNode;
  testId: string;
  needs: Need;
  writes?: 'data';
  onClick: () => void;
}) {
  return (
    <li className="flex items-baseline gap-3 border-line py-2 not-first:border-t">
      <h3 className="min-w-24 font-medium">{props.title}</h3>
      <div className="name min-w-0 flex-1 text-dim">{props.said}</div>
      <Button needs={props.needs} writes={props.writes} size="sm" data-testid={props.testId} onClick={props.onClick}>
        {props.verb}…
      </Button>
    </li>
  );
}
