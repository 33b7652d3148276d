// Converts the `hey` commands of Flagger's load tester to the `load` input.
import { MAX_LOAD_RATE } from '../../base/model/load.ts';
import { isSafePodProxyPath } from '../../base/util/pod-path.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { getSpecField, parseFiniteNumber, type SourceField } from '../read/field.ts';
import { Row, toActionsExpression } from '../row.ts';
import { getApexServiceName } from './provider.ts';

const LOAD_TOOL_PATTERN = /^(?:hey|ghz|wrk2?|k6|vegeta|ab|fortio|siege)\s/;

const getWebhookCommand = (hook: SourceField): string => hook.text('metadata', 'cmd');

export const isLoadTestWebhook = (hook: SourceField): boolean =>
  ['', 'rollout', 'pre-rollout'].includes(hook.text('type')) && LOAD_TOOL_PATTERN.test(getWebhookCommand(hook));

// These flags and defaults are those of `hey`. Source: rakyll/hey 0003fee, hey.go.
const HEY_VALUE_FLAGS = ['z', 'n', 'c', 'q', 'm', 'H', 'A', 'T', 't', 'o', 'd', 'D', 'a', 'host', 'cpus'];
const HEY_BOOLEAN_FLAGS = ['disable-keepalive', 'disable-compression', 'disable-redirects'];
const HEY_DEFAULT_WORKERS = 50;
const HEY_DEFAULT_TIMEOUT_SECONDS = 20;

const MAX_TIMEOUT_SECONDS = 30;
/** The request rate for the `load` input if the converted `hey` command has no rate limit. */
const FALLBACK_REQUESTS_PER_SECOND = 5;

interface HeyCommand {
  readonly flags: readonly (readonly [name: string, value: string])[];
  readonly url: URL;
}

const SHELL_WORD_PATTERN = /(?:'[^']*'|"[^"$`\\]*"|[^\s'"$`\\;&|<>()])+/g;

/**
 * Parses a command line of the `hey` load generator. Returns null if it runs another tool, needs a shell, has an
 * unknown flag, or lacks an `http:` URL.
 */
const parseHeyCommand = (command: string): HeyCommand | null => {
  const text = command.replaceAll('\\\n', ' ');
  const [tool, ...words] = (text.match(SHELL_WORD_PATTERN) ?? []).map((word) =>
    word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'),
  );
  const url = words.pop() ?? '';
  if (tool !== 'hey' || text.replace(SHELL_WORD_PATTERN, '').trim() !== '' || !/^http:/.test(url) || !URL.canParse(url))
    return null;
  const flags: [string, string][] = [];
  while (words.length > 0) {
    const [, name = '', inlineValue] = /^--?([\w-]+)(?:=(.*))?$/s.exec(words.shift() ?? '') ?? [];
    const value = HEY_VALUE_FLAGS.includes(name) ? (inlineValue ?? words.shift()) : undefined;
    if (value !== undefined) flags.push([name, value]);
    else if (!HEY_BOOLEAN_FLAGS.includes(name)) return null;
  }
  return { flags, url: new URL(url) };
};

const getHeyFlagValue = ({ flags }: HeyCommand, name: string): string =>
  flags.findLast(([flagName]) => flagName === name)?.[1] ?? '';
const getHeyHttpMethod = (hey: HeyCommand): string => getHeyFlagValue(hey, 'm').toUpperCase() || 'GET';
const listHeyHeaders = ({ flags }: HeyCommand): readonly string[] =>
  flags.filter(([name, value]) => ['H', 'A'].includes(name) && !/^host:/i.test(value)).map(([, value]) => value);

const targetsServiceDirectly = ({ url }: HeyCommand, spec: SourceField): boolean =>
  [getApexServiceName(spec), `${getApexServiceName(spec)}-canary`].includes(url.hostname.split('.')[0] ?? '');

/**
 * Reads a Flagger webhook's `hey` command, or returns the reason why the `load` input cannot express it. The reason
 * never quotes URL parameters, bodies or headers, which can hold secrets.
 */
const readConvertibleHeyCommand = (hook: SourceField): Result<HeyCommand, string> => {
  // `load` runs until the last step, so the duration and the number of requests may be anything.
  const command = getWebhookCommand(hook).replace(/(\s--?[zn][\s=]+["']?)\{\{[^{}]*\}\}/g, '$1X');
  if (command.includes('{{'))
    return problem('It has a template variable. Render it first, or list its requests in `load`');
  const hey = parseHeyCommand(command);
  const spec = getSpecField(hook.source);
  if (hey === null)
    return problem(
      'Only a single `hey` command over HTTP converts. List its requests in `load`, or run it as a Job in `checks`',
    );
  if (
    !['GET', 'HEAD'].includes(getHeyHttpMethod(hey)) ||
    getHeyFlagValue(hey, 'd') !== '' ||
    getHeyFlagValue(hey, 'D') !== ''
  )
    return problem('`load` also sends each request to stable. If that is safe, add it with its `method` and `body`');
  if (
    hey.url.username !== '' ||
    getHeyFlagValue(hey, 'a') !== '' ||
    listHeyHeaders(hey).some((header) => /^authorization:/i.test(header))
  )
    return problem(
      'The API server does not forward `Authorization`. Add it to `load`, with `load-url` and `load-headers`',
    );
  if (hey.url.search !== '' || !isSafePodProxyPath(hey.url.pathname))
    return problem('Its URL has parameters, which may be secret, or special characters. Add its path to `load`');
  if (
    targetsServiceDirectly(hey, spec) &&
    (hey.url.port || '80') !== (spec.text('service', 'port') || hey.url.port || '80')
  )
    return problem("It does not use the Service's main port. Add it to `load`, with the pod's `port`");
  return ok(hey);
};

const LOAD_NOT_COUNTED_NOTE =
  'They do not count for `metrics`: if the service has no users, remove `metrics` or set `on-no-data: ignore`.';

const convertHeyCommandToLoad = (hook: SourceField, hey: HeyCommand, maxRate: number): Row => {
  // The `-q` flag of `hey` limits the rate of each worker, and `-c` sets the number of workers.
  const requestedRate = Math.ceil(
    (parseFiniteNumber(getHeyFlagValue(hey, 'q')) ?? 0) *
      (parseFiniteNumber(getHeyFlagValue(hey, 'c')) ?? HEY_DEFAULT_WORKERS),
  );
  const rate = Math.min(maxRate, requestedRate > 0 ? requestedRate : FALLBACK_REQUESTS_PER_SECOND);
  const seconds = Math.min(
    MAX_TIMEOUT_SECONDS,
    (parseFiniteNumber(getHeyFlagValue(hey, 't')) ?? HEY_DEFAULT_TIMEOUT_SECONDS) || Infinity,
  );
  const method = getHeyHttpMethod(hey) === 'GET' ? {} : { method: getHeyHttpMethod(hey) };
  const request = { path: hey.url.pathname, ...method, rate, within: `${seconds}s` };
  const previousRate = requestedRate > 0 ? requestedRate : 'unlimited';
  const rateNote = rate === requestedRate ? '' : ` (was ${previousRate})`;
  const text = `Converted to \`load\`, which sends ${rate} requests/s${rateNote} to each version until the last step, through \`pods/proxy\`, and compares the responses. ${LOAD_NOT_COUNTED_NOTE}`;
  const config = { load: [request] };

  const hasHeaders = listHeyHeaders(hey).length > 0;
  const tasks: string[] = [];
  if (!targetsServiceDirectly(hey, getSpecField(hook.source))) {
    tasks.push('Requests bypass the router, so check that the pods serve this path.');
  }
  if (hasHeaders) tasks.push('Create the secret `LOAD_HEADERS` with one `Name: value` per line.');
  if (tasks.length === 0) return Row.changed(hook, text, config);
  return {
    ...Row.manual(hook, [...tasks, text].join(' '), config),
    ...(hasHeaders && { addedInputs: { 'load-headers': toActionsExpression('secrets.LOAD_HEADERS') } }),
  };
};

/** Converts Flagger's load test webhooks to the `load` input. They share its maximum request rate equally. */
export const convertLoadTestWebhooks = (hooks: readonly SourceField[], provider: string): readonly Row[] => {
  if (provider === 'knative')
    return hooks.map((hook) =>
      Row.manual(hook, '`load` does not support Knative. Run the load test as a Job in `checks`.'),
    );
  const loadTests = hooks.map((hook) => ({ hook, hey: readConvertibleHeyCommand(hook) }));
  const maxRate = Math.max(1, Math.floor(MAX_LOAD_RATE.proxy / loadTests.filter(({ hey }) => hey.ok).length));
  return loadTests.map(({ hook, hey }) => {
    if (!hey.ok) return Row.manual(hook, `The load test is not converted. ${hey.problem}.`);
    return convertHeyCommandToLoad(hook, hey.value, maxRate);
  });
};
