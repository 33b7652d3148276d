import type { Finding } from '../../findings/finding.ts';
import type { ConfigFinding } from '../../findings/position.ts';
import { pieceRedactor } from '../../util/redact.ts';
import { credentialsIn, randomIn } from '../text/credentials.ts';
import { inPieces, secretsOf } from './secrets.ts';

interface Written {
  readonly inputs: Readonly<Record<string, string>>;
  readonly unknownInputs: readonly string[];
  readonly file: { readonly text: string } | null;
}

interface Findings {
  readonly issues?: readonly ConfigFinding[];
  readonly warnings: readonly Finding[];
}

/**
 * Messages quote what was written, so that it can be found. A credential in the wrong place would be quoted with it, to
 * everybody who may read the pull request: it is taken out again, and so is all that looks like one.
 */
export const withoutCredentials = <Read extends Findings>(read: Read, written: Written): Read => {
  if (read.warnings.length === 0 && read.issues === undefined) return read;
  const hide = hiderOf(written);
  const issues = read.issues?.map((issue) => hidden(issue, hide));
  return {
    ...read,
    warnings: read.warnings.map((one) => hidden(one, hide)),
    ...(issues === undefined ? {} : { issues }),
  };
};

const hidden = (found: Finding, hide: (text: string) => string): Finding => ({
  ...found,
  where: hide(found.where),
  message: hide(found.message),
  ...(found.at && { at: { ...found.at, file: hide(found.at.file), path: hide(found.at.path) } }),
});

/** Takes out of a text what was written and is, or may be, a credential. */
export const hiderOf = ({ inputs, unknownInputs, file }: Written): ((text: string) => string) => {
  const texts = [...Object.values(inputs), ...unknownInputs, file?.text ?? ''];
  return pieceRedactor([
    ...inPieces(secretsOf(inputs)),
    ...texts.flatMap((text) => [...credentialsIn(text), ...randomIn(text)]),
  ]);
};
