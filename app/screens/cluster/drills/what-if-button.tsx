import { useState } from 'react';
import type { GivenDrill } from '../../../../electron/contract/drills.ts';
import { WhatIf } from '../../../actions/drills/what-if.tsx';
import { Button } from '../../../ui/button.tsx';
import { Dialog } from '../../../ui/dialog.tsx';

export function WhatIfButton({ given }: { given: GivenDrill }) {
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
        description="The simulator tries this drill with other settings and layouts; no host is touched."
      >
        <WhatIf given={given} />
      </Dialog>
    </>
  );
}
