import type { Finding } from '../../base/findings/finding.ts';
import type { ConfigFinding } from '../../base/findings/position.ts';
import { createSecretFragmentRedactor } from '../../base/util/redact.ts';
import { findCredentialsInText, findRandomLookingStrings } from '../text/credentials.ts';
import { listInputSecrets, selectSecretsForSubstringMasking } from './secrets.ts';

interface RawConfig {
  readonly inputs: Readonly<Record<string, string>>;
  readonly unknownInputs: readonly string[];
  readonly file: { readonly text: string } | null;
}

interface ResultWithFindings {
  readonly issues?: readonly ConfigFinding[];
  readonly warnings: readonly Finding[];
}

/**
 * Removes credentials, and text that looks like them, from configuration findings. Messages quote the user's values, so
 * a misplaced credential would otherwise be visible to everyone who can read the pull request.
 */
export const redactConfigFindings = <Read extends ResultWithFindings>(result: Read, rawConfig: RawConfig): Read => {
  if (result.warnings.length === 0 && result.issues === undefined) return result;
  const redact = createCredentialRedactor(rawConfig);
  const issues = result.issues?.map((issue) => redactFinding(issue, redact));
  return {
    ...result,
    warnings: result.warnings.map((warning) => redactFinding(warning, redact)),
    ...(issues === undefined ? {} : { issues }),
  };
};

const redactFinding = (finding: Finding, redact: (text: string) => string): Finding => ({
  ...finding,
  where: redact(finding.where),
  message: redact(finding.message),
  advice: finding.advice && redact(finding.advice),

  ...(finding.position && {
    position: { ...finding.position, file: redact(finding.position.file), path: redact(finding.position.path) },
  }),
});

/** Returns a function that redacts anything from the inputs or config file that is, or may be, a credential. */
export const createCredentialRedactor = ({ inputs, unknownInputs, file }: RawConfig): ((text: string) => string) => {
  const texts = [...Object.values(inputs), ...unknownInputs, file?.text ?? ''];
  return createSecretFragmentRedactor([
    ...selectSecretsForSubstringMasking(listInputSecrets(inputs)),
    ...texts.flatMap((text) => [...findCredentialsInText(text), ...findRandomLookingStrings(text)]),
  ]);
};
