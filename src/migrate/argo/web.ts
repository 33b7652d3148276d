import { ok, problem, type Result } from '../../util/units.ts';
import type { Names } from '../metrics/arms.ts';
import { type AnalysisInput, accepted, dryKeys, reachable, type Translated } from '../metrics/prometheus.ts';
import { at, type Field, partsOf, textAt } from '../read/field.ts';
import { carried, changed, type Fates, fatesIn, type Keys, lost } from '../row.ts';
import type { Condition } from './condition.ts';
import { type Measuring, settingOf } from './templates.ts';

const OF_WEB: Fates = [
  ['method jsonPath', carried, '`query`'],
  ['timeoutSeconds', lost, 'The time for an answer cannot be chosen.'],
  ['insecure', lost, 'Certificates are checked: `web-ca` takes an authority of your own.'],
];

const OF_A_SERVICE =
  /^http:\/\/([a-z0-9-]+)(?:\.(?:[a-z0-9-]+|\{\{namespace\}\})(?:\.svc[a-z.]*)?)?(?::(\d+))?(\/[\w./-]*)?$/;
/** `result == "ok"`, `result.healthy == true` */
const VERDICT = /^result((?:\.\w+)*)(?: *== *(?:true|["']([\w -]+)["']))?$/;

const holdsSomething = (field: Field): boolean => textAt(field) !== '' || partsOf(field).some(holdsSomething);

/** A parameter is printed only where its value is the name of a version: any other may be a key. */
const urlOf = (written: string, { services, byPods }: Names): string | null => {
  const [, service = '', port = '80', path = '/'] = OF_A_SERVICE.exec(written) ?? [];
  if (services.includes(service)) return `service://{{namespace}}/{{service}}:${port}${path}`;
  const [base = '', ...search] = written.split(/[?&]/);
  const parameters = search.map((one) => {
    const [, key, value = ''] = /^([\w-]+)=(.*)$/.exec(one) ?? [];
    return services.includes(value) ? `${key}={{${byPods ? 'deployment' : 'service'}}}` : null;
  });
  const address = base.includes('HASH_OF') ? null : reachable(base);
  return address === null || parameters.includes(null)
    ? null
    : [address, parameters.join('&')].filter(Boolean).join('?');
};

const thresholdsOf = (measuring: Measuring, condition: Result<Condition, string>): Result<Keys, string> => {
  const root = `$${settingOf(measuring, 'provider', 'web', 'jsonPath').replace(/^\{?\$?|\}$/g, '')}`;
  if (condition.ok) return ok({ query: `${root}${condition.value.path}`, ...condition.value.limits });
  const [, path, word] = VERDICT.exec(settingOf(measuring, 'successCondition')) ?? [];
  return path === undefined
    ? condition
    : ok({ query: `${root}${path}${word === undefined ? '' : ` == "${word}"`}`, min: 1 });
};

/** argo-rollouts 9f8d111, metricproviders/webmetric/webmetric.go */
export const webMetric = (
  measuring: Measuring,
  condition: Result<Condition, string>,
  pace: Keys,
  analysisInput: AnalysisInput,
): Translated => {
  const { metric } = measuring;
  const web = at(metric, 'provider', 'web');
  if (!['', 'GET'].includes(textAt(web, 'method'))) return problem('a metric with `url` sends only GET');
  if (['headers', 'authentication'].some((key) => holdsSomething(at(web, key))))
    return problem(
      'its login is not printed; write it as a metric with `url`, beside the inputs `web` and `web-headers`',
    );
  const written = settingOf(measuring, 'provider', 'web', 'url');
  const [, service = '', , path = '/'] = OF_A_SERVICE.exec(written) ?? [];
  const conditions = fatesIn(metric, [['successCondition failureCondition', carried, 'the limit']]);
  if (conditions.length === 0 && !measuring.isDry && analysisInput.names.services.includes(service)) {
    const text =
      "One of `checks`: the canary's pods are asked at the start and at each weight, on the port of their users.";
    return ok([changed(metric, text, { checks: [{ path }] })]);
  }
  if (conditions.length === 0)
    return problem("it only asks whether an address answers; if that is the app's, add its path to `checks`");
  const [url, judged] = [urlOf(written, analysisInput.names), thresholdsOf(measuring, condition)];
  if (url === null)
    return problem('its address may hold a key, or is none that a runner reaches; write it as a metric with `url`');
  if (!judged.ok) return judged;
  const metrics = [{ name: textAt(metric, 'name'), url, ...judged.value, ...pace, ...dryKeys(measuring) }];
  const text = '`url`, asked from the runner or through the API server. Only JSON is an answer.';
  return accepted([changed(at(web, 'url'), text, { metrics }), ...conditions, ...fatesIn(web, OF_WEB)], analysisInput);
};
