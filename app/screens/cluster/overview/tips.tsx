import { Lightbulb } from 'lucide-react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { WayButtons } from '../../../actions/outage/way-buttons.tsx';
import { waysOf } from '../../../actions/remedy-ways.ts';
import { openClusterDialog } from '../../../actions/requests.ts';
import { FindingIcon } from '../../../ui/condition.tsx';
import { Fold } from '../../../ui/fold.tsx';
import { Prose } from '../../../ui/prose.tsx';
import { plural } from '../../../words/format.ts';

const keyTips = {
  onlyHere: {
    cause: 'This computer has the only copy of the CA key.',
    nextStep: 'If the key is lost, all clients will need new certificates.',
    label: 'Export the CA key…',
    dialog: 'exportKeys',
  },
  missing: {
    cause: 'The CA key is not on this computer.',
    nextStep:
      'You can still read data and take backups over SSH. To change the cluster, import the CA key on the Fleet page, or create a new CA.',
    label: 'New CA…',
    dialog: 'rotate',
  },
  copied: null,
} as const;

/** What will hurt later, folded into one line. That line quotes the first warning. */
export function Tips({ cluster }: { cluster: ClusterView }) {
  const { clusterId, cautions = [], keys } = cluster;
  const key = keyTips[keys?.authorityKey ?? 'copied'];
  const tips = [
    ...cautions.map((one) => ({ ...one, ways: waysOf(one.remedies, cluster) })),
    ...(key ? [{ ...key, ways: [{ label: key.label, run: () => openClusterDialog(key.dialog, clusterId) }] }] : []),
  ];
  if (tips.length === 0) return null;
  const warning = key === keyTips.missing ? key : cautions[0];
  const title = (
    <>
      {warning ? <FindingIcon level="warn" /> : <Lightbulb aria-hidden className="size-3.5" />}
      {plural(tips.length, 'tip')}
      {warning && <span className="max-w-[55vw] truncate font-normal">· {warning.cause}</span>}
    </>
  );
  return (
    <div className="-my-2">
      <Fold title={title} testId="tips">
        <ul className="surface mb-2 divide-y">
          {tips.map(({ cause, nextStep, ways }) => (
            <li key={cause} className="flex items-center gap-2.5 px-3.5 py-1.5">
              <p className="mr-auto min-w-0">
                {cause} <Prose className="text-dim" text={nextStep} />
              </p>
              <WayButtons ways={ways} isPlain />
            </li>
          ))}
        </ul>
      </Fold>
    </div>
  );
}
