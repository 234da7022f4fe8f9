import { Plus, Trash2 } from 'lucide-react';
import { useState } from 'react';
import { Button } from '../../ui/button.tsx';
import { Card } from '../../ui/card.tsx';
import { CheckField } from '../../ui/check-field.tsx';
import { SelectField, TextField } from '../../ui/field.tsx';
import { IconAction } from '../../ui/icon-action.tsx';
import { Menu, MenuItem } from '../../ui/menu.tsx';
import { Segmented } from '../../ui/segmented.tsx';

const looks = ['plain', 'primary', 'danger', 'dangerSolid', 'fault', 'faultSolid', 'ghost'] as const;
const nothing = () => undefined;

/** Buttons, menus and fields. */
export function Controls() {
  const [window, setWindow] = useState('1 h');
  const [checked, setChecked] = useState(true);
  return (
    <>
      <Card title="Buttons" aside="and disabled">
        {[false, true].map((disabled) => (
          <div key={String(disabled)} className="mb-2 flex flex-wrap gap-2">
            {looks.map((look) => (
              <Button key={look} look={look} disabled={disabled}>
                {look}
              </Button>
            ))}
          </div>
        ))}
        <div className="flex flex-wrap items-center gap-2">
          <Button size="lg">large</Button>
          <Button>
            <Plus aria-hidden className="size-4" /> with an icon
          </Button>
          <Button size="sm">small</Button>
          <IconAction label="Remove" onClick={nothing}>
            <Trash2 aria-hidden className="size-4" />
          </IconAction>
          <Menu trigger={<Button>Menu</Button>}>
            <MenuItem onClick={nothing}>Item</MenuItem>
            <MenuItem disabled onClick={nothing}>
              Disabled item
            </MenuItem>
            <MenuItem danger onClick={nothing}>
              Dangerous item
            </MenuItem>
          </Menu>
          <Segmented
            label="Window"
            value={window}
            options={['5 min', '1 h', '24 h'].map((value) => ({ value, label: value }))}
            onChange={setWindow}
          />
        </div>
      </Card>
      <Card title="Fields">
        <div className="grid grid-cols-2 gap-3">
          <TextField label="Name" hint="Lower-case letters, digits and hyphens." defaultValue="orders-eu" />
          <TextField label="Name with a problem" problem="A cluster with this name exists." defaultValue="orders" />
          <TextField label="Disabled" disabled defaultValue="not now" />
          <SelectField label="Installation mode" options={[{ value: 'home', label: 'Home' }]} />
          <CheckField label="Checked" hint="An explanation." checked={checked} onChange={setChecked} />
          <CheckField label="Disabled" hint="The reason." disabled checked={false} onChange={nothing} />
        </div>
      </Card>
    </>
  );
}
