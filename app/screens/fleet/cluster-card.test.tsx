import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import { UnfinishedChangesNotice } from './cluster-card.tsx';

it("a cluster's summary card says only once on which page to continue an unfinished membership change", () => {
  const unfinished = ['node-4 on db4 learns and does not vote. Add it again to continue, or remove it.'];
  const remedies = [{ kind: 'addNode' }, { kind: 'removeNode' }] as const;
  const html = renderToStaticMarkup(<UnfinishedChangesNotice cluster={{ unfinished, remedies }} />);
  expect(html).toContain(unfinished[0]);
  expect(html.match(/Nodes › Status/g)).toHaveLength(1);
});
