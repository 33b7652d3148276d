import { type Finding, finding } from '../../findings/finding.ts';
import { asWarning, type ConfigFinding } from '../../findings/position.ts';
import { type ConfigFile, type FileRead, readFile, requestedEnvironment } from '../file.ts';
import { type Entry, parseYaml } from '../text/tree.ts';
import { listed, quote } from '../text/words.ts';
import { ENVIRONMENTS, isReplaced, isSameName } from './environments.ts';
import { SERVICES } from './services.ts';

type Inputs = Readonly<Record<string, string>>;

interface Written {
  readonly inputs: Inputs;
  readonly file: ConfigFile | null;
}

/** The mistakes of the file with these inputs, where whatever is not given may be given elsewhere. */
type IssuesWith = (inputs: Inputs, file: ConfigFile) => readonly ConfigFinding[];

const isAmong = (issue: ConfigFinding, issues: readonly ConfigFinding[]): boolean =>
  issues.some(({ where }) => where === issue.where);

/** One service in one environment, as another job would read the file. */
interface Variant {
  readonly selectedBy: Inputs;
  readonly overrides: readonly Entry[];
  /** How it differs from this job; '': it does not. */
  readonly label: string;
}

/** This job's environment comes first, so that a service's error names an environment only if it depends on one. */
const variantsOf = (
  { environments = [], services = [], service: own }: FileRead,
  inputs: Inputs,
): readonly Variant[] => {
  const chosen = requestedEnvironment(inputs);
  const names = [chosen, ...environments.map(({ name }) => name).filter((name) => !isSameName(name, chosen))];
  const inOrder = own === undefined ? services : [own, ...services.filter((one) => one !== own)];
  return names.flatMap((environment) =>
    (inOrder.length === 0 ? [undefined] : inOrder).map((service) => {
      const other = service === own ? undefined : service;
      const layers = [...environments, ...(service?.environments ?? [])].filter(({ name }) =>
        isSameName(name, environment),
      );
      return {
        selectedBy: {
          environment,
          ...(service && { deployment: other?.name ?? (inputs['deployment'] || service.name) }),
        },
        overrides: [...layers, ...(other === undefined ? [] : [other])].flatMap(({ entries }) => entries),
        label: [
          ...(other === undefined ? [] : [`service ${quote(other.name)}`]),
          ...(environment === chosen ? [] : [`environment ${quote(environment)}`]),
        ].join(', '),
      };
    }),
  );
};

/**
 * Another job may have other inputs or generate its manifest. So an error counts only if it occurs both with the file
 * alone and with this job's inputs.
 */
const issuesOf = (
  { selectedBy, overrides }: Variant,
  inputs: Inputs,
  file: ConfigFile,
  read: IssuesWith,
): readonly ConfigFinding[] => {
  const there = { command: 'plan', ...selectedBy, 'config-keys': inputs['config-keys'] ?? '' };
  const alone = read(there, file).filter(({ at }) => at.file === file.path && at.path !== 'manifest');
  if (alone.length === 0) return [];
  const keys = overrides.map(({ key }) => key);
  const kept = Object.entries(inputs).filter(([key]) => !isReplaced(key, keys));
  const together = read({ ...Object.fromEntries(kept), ...there }, file);
  return alone.filter((issue) => isAmong(issue, together));
};

/**
 * Errors in the other environments and services, excluding those in `known`. They block `run` and `plan`, but no other
 * command.
 */
export const otherEnvironments = (
  { inputs, file: written }: Written,
  { command, known }: { readonly command: string | null; readonly known: readonly ConfigFinding[] },
  read: IssuesWith,
): { readonly issues: readonly ConfigFinding[]; readonly warnings: readonly Finding[] } => {
  if (written === null || ![ENVIRONMENTS, SERVICES].some((key) => written.text.includes(key)))
    return { issues: [], warnings: [] };
  const file = { ...written, parsed: parseYaml(written.path, written.text, '') };
  const whole = readFile(file, inputs);
  const [all, chosen] = [whole.environments ?? [], requestedEnvironment(inputs)];
  const issues: ConfigFinding[] = [];
  for (const one of variantsOf(whole, inputs).filter(({ label }) => label !== '')) {
    const news = issuesOf(one, inputs, file, read).filter((issue) => !isAmong(issue, [...known, ...issues]));
    issues.push(...news.map((issue) => ({ ...issue, message: `In ${one.label}: ${issue.message}` })));
  }
  const names = listed(all.map(({ name }) => name));
  const isUnchosen = chosen === '' && all.length > 0 && ['run', 'plan', 'rollback'].includes(command ?? '');
  const warnings = isUnchosen
    ? [
        finding(
          'environment-not-chosen',
          'environment',
          `\`environment\` is not set, so the config file's overrides for ${names} do not apply`,
        ),
      ]
    : [];
  return command === 'run' || command === 'plan'
    ? { issues, warnings }
    : { issues: [], warnings: [...warnings, ...issues.map(asWarning)] };
};
