import { type ConfigFinding, findingAt } from '../../findings/position.ts';
import { FILE_KEY_NAMES } from '../inputs/config-file-shape.ts';
import { inputTree } from '../text/tree.ts';
import { quote, suggestion } from '../text/words.ts';
import { namesIn } from './settings.ts';

/**
 * What `config-keys` leaves to the config file. A list of what is open, not of what is fixed: else each new input of a later
 * version would be a way round a platform's rules.
 */
export const openKeys = (
  text = '',
): { readonly keys: readonly string[]; readonly issues: readonly ConfigFinding[] } => {
  if (['', 'all'].includes(text.trim())) return { keys: FILE_KEY_NAMES, issues: [] };
  const tree = inputTree('config-keys', text);
  const names = namesIn(tree).filter((name) => name !== 'none' && name !== 'environments');
  const issues = names
    .filter((name) => !FILE_KEY_NAMES.includes(name))
    .map((name) =>
      findingAt(
        'invalid-config-key',
        tree.place,
        `${quote(name)} is no key of the config file${suggestion(name, FILE_KEY_NAMES)}`,
      ),
    );
  return { keys: names.filter((name) => FILE_KEY_NAMES.includes(name)), issues };
};
