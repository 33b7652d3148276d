import type { AccessQuestion, CallResult } from '../../ports/cluster.ts';
import type { ResourceKind } from '../objects/objects.ts';
import { groupOf } from '../objects/objects.ts';
import { discoveryPath, versionPath } from './paths.ts';
import type { RequestJson } from './responses.ts';
import { get } from './transport.ts';

/** Enough to be quick, few enough that a small API server does not throttle. */
const PARALLEL_REVIEWS = 8;
/** An APIGroupList: every group with its versions, without their resources. */
const ALL_GROUPS = '/apis';

type Fields = Readonly<Record<string, unknown>>;
const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const listOf = (value: unknown): readonly Fields[] => (Array.isArray(value) ? value.filter(isFields) : []);

/** One SelfSubjectAccessReview per question; the first problem ends it. A resource may name a subresource: `pods/log`. */
export const can = async (
  requestJson: RequestJson,
  questions: readonly AccessQuestion[],
  signal: AbortSignal,
): Promise<CallResult<readonly boolean[]>> => {
  const answers: boolean[] = [];
  for (let start = 0; start < questions.length; start += PARALLEL_REVIEWS) {
    const batch = questions.slice(start, start + PARALLEL_REVIEWS);
    for (const result of await Promise.all(batch.map((question) => review(requestJson, question, signal)))) {
      if (result.kind !== 'ok') return result;
      answers.push(result.value);
    }
  }
  return { kind: 'ok', value: answers };
};

const review = async (
  requestJson: RequestJson,
  question: AccessQuestion,
  signal: AbortSignal,
): Promise<CallResult<boolean>> => {
  const [resource = '', subresource] = question.resource.split('/');
  const attributes = {
    verb: question.verb,
    group: question.group,
    resource,
    namespace: question.namespace,
    ...(subresource === undefined ? {} : { subresource }),
    ...(question.name === null ? {} : { name: question.name }),
  };
  const body = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes: attributes },
  };
  const result = await requestJson(
    {
      method: 'POST',
      path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
      contentType: 'application/json',
      body: JSON.stringify(body),
      accept: 'application/json',
      isQuestion: true,
    },
    signal,
  );
  if (result.kind !== 'ok') return result;
  const { status } = result.value;
  return { kind: 'ok', value: isFields(status) && status['allowed'] === true };
};

type Type = Pick<ResourceKind, 'apiVersion' | 'plural'>;

const groupIn = (apiVersion: string): string => groupOf({ apiVersion });

/** Versions of each kind's group that serve its plural, the server's preferred one first. */
export const discover = async (
  requestJson: RequestJson,
  types: readonly Type[],
  signal: AbortSignal,
): Promise<CallResult<readonly (readonly string[])[]>> => {
  const groups = [...new Set(types.map(({ apiVersion }) => groupIn(apiVersion)))];
  const found = await groupVersions(requestJson, groups, signal);
  if (found.kind !== 'ok') return found;
  const plurals = await all(found.value.map((version) => pluralsOf(requestJson, version, signal)));
  if (plurals.kind !== 'ok') return plurals;
  const versionsOf = ({ apiVersion, plural }: Type): readonly string[] =>
    found.value.filter(
      (version, index) => groupIn(version) === groupIn(apiVersion) && plurals.value[index]?.includes(plural) === true,
    );
  return { kind: 'ok', value: types.map(versionsOf) };
};

/** The first problem ends it. */
const all = async <Value>(calls: readonly Promise<CallResult<Value>>[]): Promise<CallResult<readonly Value[]>> => {
  const values: Value[] = [];
  for (const answer of await Promise.all(calls)) {
    if (answer.kind !== 'ok') return answer;
    values.push(answer.value);
  }
  return { kind: 'ok', value: values };
};

/** The versions of these groups. The list of all groups is one request; a single group is asked for by its name. */
const groupVersions = async (
  requestJson: RequestJson,
  groups: readonly string[],
  signal: AbortSignal,
): Promise<CallResult<readonly string[]>> => {
  const named = groups.filter((group) => group !== '');
  const reviewOnce = async (path: string): Promise<CallResult<Fields>> => {
    const answer = await requestJson(get(path), signal);
    return answer.kind === 'missing' ? { kind: 'ok', value: {} } : answer;
  };
  const answers = await all([
    groups.includes('')
      ? reviewOnce(discoveryPath(''))
      : Promise.resolve<CallResult<Fields>>({ kind: 'ok', value: {} }),
    ...(named.length > 1 ? [reviewOnce(ALL_GROUPS)] : named.map((group) => reviewOnce(discoveryPath(group)))),
  ]);
  if (answers.kind !== 'ok') return answers;
  const [core = {}, ...others] = answers.value;
  const listed = others.flatMap((one) => [one, ...listOf(one['groups'])]);
  const versions = named.flatMap((group) => listed.flatMap((one) => versionsIn(group, one)));
  return { kind: 'ok', value: [...new Set([...versionsIn('', core), ...versions])] };
};

/** APIVersions of the core group, APIGroup of others. */
const versionsIn = (group: string, found: Fields): readonly string[] => {
  if (group === '') return Array.isArray(found['versions']) ? found['versions'].map(String) : [];
  const preferred = isFields(found['preferredVersion']) ? found['preferredVersion'] : {};
  const all = [preferred, ...listOf(found['versions'])].map((version) => String(version['groupVersion'] ?? ''));
  return [...new Set(all)].filter((version) => version.startsWith(`${group}/`));
};

/** A group may be listed whose version is gone by the time it is asked for. */
const pluralsOf = async (
  requestJson: RequestJson,
  version: string,
  signal: AbortSignal,
): Promise<CallResult<readonly string[]>> => {
  const found = await requestJson(get(versionPath(version)), signal);
  if (found.kind === 'missing') return { kind: 'ok', value: [] };
  if (found.kind !== 'ok') return found;
  return { kind: 'ok', value: listOf(found.value['resources']).map((resource) => String(resource['name'])) };
};
