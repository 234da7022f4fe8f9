import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import type { DrillPreview } from '../../../../electron/contract/drills/drills.ts';
import { DrillPreviewView } from './drill-form.tsx';

it('the form for a failure drill says where in the console to start the stopped nodes that the drill needs', () => {
  const preview: Partial<DrillPreview> = {
    steps: [],
    expects: [],
    aborts: [],
    warnings: [],
    refusals: ['node-2 and node-3 are stopped.'],
    remedies: [{ kind: 'startNode', node: 'node-2' }],
  };
  expect(renderToStaticMarkup(<DrillPreviewView preview={preview as DrillPreview} />)).toContain('Nodes › Status');
});
