import { type ReportFinding, reportTo } from '../base/findings/finding.ts';
import { buildWholeInputPosition, createConfigFinding } from '../base/findings/position.ts';
import type { Spec } from '../base/model/spec.ts';
import { MAX_GROUP_SIZE } from '../base/model/whole-release.ts';
import { createConfigReader, listSetInputNames, type RawConfigText } from './create-reader.ts';
import { parseConfigFile } from './file.ts';
import { isKeyOverridden } from './fleet/environments.ts';
import type { InputName } from './inputs/inputs.ts';
import { type ConfigReader, readTextInput } from './reader/fields.ts';
import { splitDeploymentList } from './reader/object-names.ts';
import type { ConfigResult } from './result.ts';
import { type ReportIssue, reportIssuesTo } from './text/reporter.ts';
import type { Tree } from './text/tree.ts';

/** These keys apply to the whole release, so `services` cannot give its Deployments different values. */
const RELEASE_WIDE_KEYS: readonly InputName[] = [
  ...(['namespace', 'context', 'apply', 'migrations', 'prune', 'until', 'hold', 'on-cancel', 'on-expired'] as const),
  ...(['approvers', 'self-approval', 'fail-on-rollback'] as const),
];

/** Returns the text from which one Deployment of a release of several reads its configuration. */
export const selectMemberConfigText = (text: RawConfigText, deployment: string): RawConfigText => ({
  ...text,
  inputs: { ...text.inputs, deployment },
  isGroupMember: true,
});

/** These inputs name the objects or the URLs of one Deployment, or need a feature of its router. */
const DEPLOYMENT_SPECIFIC_INPUTS: readonly InputName[] = [
  ...(['route', 'service', 'checks', 'load', 'load-headers', 'load-url'] as const),
  ...(['preview', 'match', 'match-for', 'mirror', 'sticky'] as const),
];

/**
 * A rollback also covers the Deployments that were released together with the ones that it names. The step's `route`
 * and similar inputs were not written for those, unless `route` is one of the kinds that name no object.
 */
export const withoutInputsOfNamedDeployments = (text: RawConfigText): RawConfigText => {
  const isShared = (name: string, value: string): boolean =>
    name === 'route'
      ? ['replicas', 'selector'].includes(value.trim())
      : !DEPLOYMENT_SPECIFIC_INPUTS.some((input) => input === name);
  const inputs = Object.entries(text.inputs).filter(([name, value]) => isShared(name, value ?? ''));
  return { ...text, inputs: Object.fromEntries(inputs) };
};

const createSilentReader = (text: RawConfigText): ConfigReader =>
  createConfigReader(text, { issues: [], warnings: [] });

/** Splits `deployment` into its entries, as they are written. */
export const listDeploymentEntries = (text: RawConfigText): readonly string[] => {
  const input = text.inputs['deployment']?.trim() ?? '';
  // With `namespace: *`, a `deployment` in the config file is ignored.
  if (input !== '' || text.file === null || text.inputs['namespace']?.includes('*')) return splitDeploymentList(input);
  return splitDeploymentList(readTextInput(createSilentReader(text), 'deployment') ?? '');
};

const toComparableValue = (tree: Tree | undefined): unknown =>
  tree?.kind === 'list' ? tree.items.map(toComparableValue) : tree?.kind === 'scalar' && tree.text.trim();

const checkReleaseWideKeys = (readers: readonly ConfigReader[], report: ReportIssue): void => {
  for (const key of RELEASE_WIDE_KEYS) {
    const trees = readers.map((reader) => reader.getInput(key)?.tree);
    const values = new Set(trees.map((tree) => JSON.stringify(toComparableValue(tree))));
    const place = trees.findLast((tree) => tree !== undefined)?.place;
    if (values.size === 1 || place === undefined) continue;
    const message = `\`${key}\` differs between the named Deployments, but applies to the whole release. Set it at the top level, or release them separately`;
    report('conflicting-inputs', place, message);
  }
};

/** An input overrides the whole config file. That is easy to miss when the input is meant as a default. */
const checkHiddenOverrides = (text: RawConfigText, report: ReportFinding): void => {
  const service = text.file === null ? undefined : parseConfigFile(text.file, text.inputs).selectedService;
  if (service === undefined) return;
  for (const { key } of service.entries)
    if (isKeyOverridden(key, listSetInputNames(text)))
      report('service-override-hidden', {
        where: key,
        message: `\`services.${service.name}.${key}\` has no effect, because an input or flag overrides it. Move that value to the top level of the config file`,
      });
};

const checkGroupRelease = (specs: readonly Spec[], texts: readonly RawConfigText[], report: ReportIssue): void => {
  checkReleaseWideKeys(texts.map(createSilentReader), report);
  const lacksFiles = ({ command, wholeRelease }: Spec): boolean =>
    command !== 'rollback' && wholeRelease?.helmArguments == null && !wholeRelease?.applyPaths.length;
  if (!specs.some(lacksFiles)) return;
  const message =
    'Several Deployments in one release need `helm` or `apply`. With `image` or `manifest`, release each one separately. In a workflow, a matrix does that';
  report('invalid-name', buildWholeInputPosition('deployment'), message);
};

const withoutRepeats = <Item>(items: readonly Item[]): readonly Item[] => [
  ...new Map(items.map((item) => [JSON.stringify(item), item])).values(),
];

/**
 * Returns the configuration of the first Deployment, with the names of all, and with the errors and warnings of all.
 * `parse` reads the configuration of one Deployment.
 */
export const parseGroupConfig = (
  text: RawConfigText,
  [firstEntry = '', ...otherEntries]: readonly string[],
  parse: (text: RawConfigText) => ConfigResult,
): ConfigResult => {
  const firstText = selectMemberConfigText(text, firstEntry);
  const first = parse(firstText);
  if (otherEntries.length >= MAX_GROUP_SIZE) {
    const message = `A step releases at most ${MAX_GROUP_SIZE} Deployments. Name fewer, or split the chart or folder`;
    const issue = createConfigFinding('invalid-name', buildWholeInputPosition('deployment'), message);
    return { ...first, kind: 'invalid', issues: [issue] };
  }
  const otherTexts = otherEntries.map((entry) => selectMemberConfigText(text, entry));
  const texts = [firstText, ...otherTexts];
  const results = [first, ...otherTexts.map(parse)];
  const specs = results.flatMap((result) => (result.kind === 'release' ? [result.spec] : []));
  const controls = results.flatMap((result) => (result.kind === 'control' ? [result.control] : []));
  const groupDeployments = withoutRepeats([...specs, ...controls].flatMap(({ deployment }) => deployment ?? []));

  const warnings = [...withoutRepeats(results.flatMap((result) => result.warnings))];
  const issues = [...withoutRepeats(results.flatMap((result) => (result.kind === 'invalid' ? result.issues : [])))];
  if (first.kind === 'release' && groupDeployments.length > 1) {
    checkGroupRelease(specs, texts, reportIssuesTo(issues));
    for (const memberText of texts) checkHiddenOverrides(memberText, reportTo(warnings));
  }
  if (first.kind === 'invalid' || issues.length > 0) return { ...first, kind: 'invalid', issues, warnings };
  if (groupDeployments.length < 2) return first;
  if (first.kind === 'control') return { ...first, control: { ...first.control, groupDeployments }, warnings };
  return { ...first, spec: { ...first.spec, groupDeployments }, warnings };
};
