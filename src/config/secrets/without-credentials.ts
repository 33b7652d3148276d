import type { Issue } from '../../rollout/model/outcome.ts';
import { pieceRedactor } from '../../util/redact.ts';
import { credentialsIn, randomIn } from '../text/credentials.ts';
import { inPieces, secretsOf } from './secrets.ts';

interface Written {
  readonly inputs: Readonly<Record<string, string>>;
  readonly unknownInputs: readonly string[];
  readonly file: { readonly text: string } | null;
}

interface Told {
  readonly issues?: readonly Issue[];
  readonly warnings: readonly string[];
}

/**
 * Messages quote what was written, so that it can be found. A credential in the wrong place would be quoted with it, to
 * everybody who may read the pull request: it is taken out again, and so is all that looks like one.
 */
export const withoutCredentials = <Read extends Told>(read: Read, written: Written): Read => {
  if (read.warnings.length === 0 && read.issues === undefined) return read;
  const hide = hiderOf(written);
  const issues = read.issues?.map((issue) => hidden(issue, hide));
  return { ...read, warnings: read.warnings.map(hide), ...(issues === undefined ? {} : { issues }) };
};

const hidden = (issue: Issue, hide: (text: string) => string): Issue => ({
  ...issue,
  file: hide(issue.file),
  path: hide(issue.path),
  message: hide(issue.message),
});

/** Takes out of a text what was written and is, or may be, a credential. */
export const hiderOf = ({ inputs, unknownInputs, file }: Written): ((text: string) => string) => {
  const texts = [...Object.values(inputs), ...unknownInputs, file?.text ?? ''];
  return pieceRedactor([
    ...inPieces(secretsOf(inputs)),
    ...texts.flatMap((text) => [...credentialsIn(text), ...randomIn(text)]),
  ]);
};
