// Translates the load tester's `hey` commands to `load`.
import { MOST_LOAD_RATE } from '../../rollout/model/load.ts';
import { isPodPath } from '../../util/pod-path.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { type Field, numberIn, specOf, textAt } from '../read/field.ts';
import { byHand, changed, expression, type Row } from '../row.ts';
import { apexOf } from './provider.ts';

const TOOL = /^(?:hey|ghz|wrk2?|k6|vegeta|ab|fortio|siege)\s/;

const commandOf = (hook: Field): string => textAt(hook, 'metadata', 'cmd');

export const isLoadTest = (hook: Field): boolean =>
  ['', 'rollout', 'pre-rollout'].includes(textAt(hook, 'type')) && TOOL.test(commandOf(hook));

// The flags and their defaults: rakyll/hey 0003fee, hey.go.
const WITH_VALUE = ['z', 'n', 'c', 'q', 'm', 'H', 'A', 'T', 't', 'o', 'd', 'D', 'a', 'host', 'cpus'];
const WITHOUT_VALUE = ['disable-keepalive', 'disable-compression', 'disable-redirects'];
const WORKERS = 50;
const TIMEOUT_SECONDS = 20;

const LONGEST_TIMEOUT_SECONDS = 30;
/** For `hey` without a rate limit. */
const MODERATE_RATE = 5;

interface Hey {
  readonly flags: readonly (readonly [name: string, value: string])[];
  readonly url: URL;
}

const WORD = /(?:'[^']*'|"[^"$`\\]*"|[^\s'"$`\\;&|<>()])+/g;

/** null: it is another tool, needs a shell, or has an unknown flag. */
const parseHey = (command: string): Hey | null => {
  const text = command.replaceAll('\\\n', ' ');
  const [tool, ...words] = (text.match(WORD) ?? []).map((word) => word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  const url = words.pop() ?? '';
  if (tool !== 'hey' || text.replace(WORD, '').trim() !== '' || !/^http:/.test(url) || !URL.canParse(url)) return null;
  const flags: [string, string][] = [];
  while (words.length > 0) {
    const [, name = '', inline] = /^--?([\w-]+)(?:=(.*))?$/s.exec(words.shift() ?? '') ?? [];
    const value = WITH_VALUE.includes(name) ? (inline ?? words.shift()) : undefined;
    if (value !== undefined) flags.push([name, value]);
    else if (!WITHOUT_VALUE.includes(name)) return null;
  }
  return { flags, url: new URL(url) };
};

const flagOf = ({ flags }: Hey, name: string): string => flags.findLast(([one]) => one === name)?.[1] ?? '';
const methodOf = (hey: Hey): string => flagOf(hey, 'm').toUpperCase() || 'GET';
const headersOf = ({ flags }: Hey): readonly string[] =>
  flags.flatMap(([name, value]) => (['H', 'A'].includes(name) && !/^host:/i.test(value) ? [value] : []));

const isDirect = ({ url }: Hey, spec: Field): boolean =>
  [apexOf(spec), `${apexOf(spec)}-canary`].includes(url.hostname.split('.')[0] ?? '');

/** Parameters, bodies and headers can hold secrets, and are never printed. */
const readHey = (hook: Field): Result<Hey, string> => {
  const [hey, spec] = [parseHey(commandOf(hook)), specOf(hook.source)];
  if (hey === null)
    return problem(
      'Only a single `hey` command over HTTP converts. List its requests in `load`, or run it as a Job in `checks`',
    );
  if (!['GET', 'HEAD'].includes(methodOf(hey)) || flagOf(hey, 'd') !== '' || flagOf(hey, 'D') !== '')
    return problem('`load` also sends each request to stable. If that is safe, add it with its `method` and `body`');
  if (hey.url.username !== '' || flagOf(hey, 'a') !== '' || headersOf(hey).some((one) => /^authorization:/i.test(one)))
    return problem(
      'The API server does not forward `Authorization`. Add it to `load`, with `load-url` and `load-headers`',
    );
  if (hey.url.search !== '' || !isPodPath(hey.url.pathname))
    return problem('Its URL has parameters, which may be secret, or special characters. Add its path to `load`');
  if (isDirect(hey, spec) && (hey.url.port || '80') !== (textAt(spec, 'service', 'port') || hey.url.port || '80'))
    return problem("It does not use the Service's main port. Add it to `load`, with the pod's `port`");
  return ok(hey);
};

const WITHOUT_USERS =
  'They do not count for `metrics`: if the service has no users, remove `metrics` or set `on-no-data: ignore`.';

const convertedRow = (hook: Field, hey: Hey, mostRate: number): Row => {
  // `-q` is per worker.
  const asked = Math.ceil((numberIn(flagOf(hey, 'q')) ?? 0) * (numberIn(flagOf(hey, 'c')) ?? WORKERS));
  const rate = Math.min(mostRate, asked > 0 ? asked : MODERATE_RATE);
  const seconds = Math.min(LONGEST_TIMEOUT_SECONDS, (numberIn(flagOf(hey, 't')) ?? TIMEOUT_SECONDS) || Infinity);
  const method = methodOf(hey) === 'GET' ? {} : { method: methodOf(hey) };
  const request = { path: hey.url.pathname, ...method, rate, within: `${seconds}s` };
  const hasHeaders = headersOf(hey).length > 0;
  const tasks = [
    ...(isDirect(hey, specOf(hook.source))
      ? []
      : ['Requests bypass the router, so check that the pods serve this path.']),
    ...(hasHeaders ? ['Create the secret `LOAD_HEADERS` with one `Name: value` per line.'] : []),
  ];
  const instead = rate === asked ? '' : ` (was ${asked > 0 ? asked : 'unlimited'})`;
  const text = `Converted to \`load\`, which sends ${rate} requests/s${instead} to each version until the last step, through \`pods/proxy\`, and compares the responses. ${WITHOUT_USERS}`;
  return {
    ...(tasks.length > 0 ? byHand : changed)(hook, [...tasks, text].join(' '), { load: [request] }),
    ...(hasHeaders && { inputs: { 'load-headers': expression('secrets.LOAD_HEADERS') } }),
  };
};

/** The converted tests share the rate limit of `load`. */
export const loadRows = (hooks: readonly Field[], provider: string): readonly Row[] => {
  if (provider === 'knative')
    return hooks.map((hook) =>
      byHand(hook, '`load` does not support Knative. Run the load test as a Job in `checks`.'),
    );
  const read = hooks.map((hook) => ({ hook, hey: readHey(hook) }));
  const mostRate = Math.max(1, Math.floor(MOST_LOAD_RATE.proxy / read.filter(({ hey }) => hey.ok).length));
  return read.map(({ hook, hey }) =>
    hey.ok ? convertedRow(hook, hey.value, mostRate) : byHand(hook, `The load test is not converted. ${hey.problem}.`),
  );
};
