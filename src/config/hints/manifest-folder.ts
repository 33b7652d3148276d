import { someOf } from '../../util/nearest.ts';
import type { Reading } from '../text/fields.ts';
import { quote } from '../text/words.ts';

const MOST_FILES = 100;

/** https://helm.sh/docs/topics/charts/#the-chart-file-structure */
const CHART = /(?:^|\/)Chart\.yaml$/;
/** What it builds may have a Deployment from elsewhere. */
const KUSTOMIZATION = /(?:^|\/)kustomization\.ya?ml$/;

/**
 * Who gave a folder to `kubectl apply -f` or `helm upgrade` is told what of it is meant. `inside`: the paths of its YAML
 * files. `usual`: what is said where they tell nothing.
 */
export const folderProblem = (
  path: string,
  inside: readonly string[],
  usual: string,
  { workspaceFile }: Pick<Reading, 'workspaceFile'>,
): string => {
  if (inside.some((file) => CHART.test(file)))
    return `${quote(path)} is a folder with a chart; let a step before this one write a file with \`helm template\`, by the release's name and values, and name that`;
  const files = inside.slice(0, MOST_FILES).map((file) => {
    const read = workspaceFile(file);
    return { file, text: read.kind === 'read' ? read.text : null };
  });
  const found = files.filter(({ text }) => /^kind: *["']?Deployment\b/m.test(text ?? ''));
  if (found.length > 0) return `${usual}. A Deployment is in ${someOf(found.map(({ file }) => quote(file)))}`;
  const lacking = files.filter(({ file, text }) => text?.includes('Deployment') === false && !KUSTOMIZATION.test(file));
  return inside.length > 0 && lacking.length === inside.length
    ? `${quote(path)} is a folder, and no YAML file right in it has a Deployment; name the file that has one, and apply other kinds with \`kubectl apply\``
    : usual;
};
