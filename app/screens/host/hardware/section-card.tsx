import type { ReactNode } from 'react';
import { Card } from '../../../ui/card.tsx';
import { ReadAgo, UnknownValue } from '../../../ui/figures.tsx';

/** `section` null: not read yet, or too long ago. `children` is shown if something was found. */
export function HardwareSectionCard(props: {
  title: string;
  section: { readonly found: readonly unknown[]; readonly unknown: string | null } | null;
  at: number | null;
  /** Text if everything could be read but nothing was found. */
  none: string;
  aside?: ReactNode;
  children: ReactNode;
}) {
  const { title, section, at, none, aside, children } = props;

  return (
    <Card title={title} aside={aside ?? <ReadAgo at={at} />}>
      {section === null && (
        <p className="text-dim">
          <UnknownValue /> Synod has no recent readings from the host.
        </p>
      )}
      {section !== null && section.found.length > 0 && children}
      {section !== null && section.unknown !== null && (
        <p className="mt-1 text-dim">
          <UnknownValue /> {section.unknown}
        </p>
      )}
      {section?.found.length === 0 && section.unknown === null && <p className="text-dim">{none}</p>}
    </Card>
  );
}
