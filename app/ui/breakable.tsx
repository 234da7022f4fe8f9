import { Fragment, type ReactNode } from 'react';

/** Allows line breaks only after "/" and "@", so that the names in a path stay whole. */
export function withLineBreakHints(text: string): ReactNode {
  const parts = text.split(/(?<=[/@])/);
  return parts.map((part, index) => (
    // oxlint-disable-next-line react/no-array-index-key -- parts of a fixed text have no other key
    <Fragment key={index}>
      {index > 0 && <wbr />}
      {part}
    </Fragment>
  ));
}
