/** The reasons for a disabled button that several forms share. */
export const NOTHING_TO_CHANGE = 'There is nothing to change.';
export const INCOMPLETE_FORM = 'Fill in or correct the form.';
export const REFUSED_CHANGE = 'This change is refused.';
export const UNCHECKED_DRILL = 'The drill must pass its check first.';
