import { convertAlertProvider } from '../alerts.ts';
import { getOwnProperty, getSpecField, type SourceField } from '../read/field.ts';
import { Row } from '../row.ts';
import { APPROVAL_BEFORE_JOB_NOTE, APPROVAL_STEP_NOTE } from '../steps.ts';
import { convertLoadTestWebhooks, isLoadTestWebhook } from './load.ts';

const MOVE_TEST_ADVICE = 'Move this test to a Job or workflow, and add it to `checks`';
const GATE_WEBHOOK_NOTE = `The gate webhook is not called. ${APPROVAL_STEP_NOTE}`;

/** The report note for each `type` of Flagger webhook. Source: flagger 1.44.0, pkg/controller/scheduler_hooks.go. */
const WEBHOOK_MAPPINGS: Readonly<Record<string, readonly [buildRow: typeof Row.manual, text: string]>> = {
  'confirm-rollout': [Row.manual, APPROVAL_BEFORE_JOB_NOTE],
  'pre-rollout': [Row.manual, `${MOVE_TEST_ADVICE}, with \`at: start\`.`],
  rollout: [Row.manual, `${MOVE_TEST_ADVICE}. It runs at each weight.`],
  'confirm-traffic-increase': [Row.changed, `${GATE_WEBHOOK_NOTE} The first weight needs no approval.`],
  'confirm-promotion': [Row.changed, GATE_WEBHOOK_NOTE],
  'post-rollout': [Row.manual, 'Call it from a step after the release, using `if: always()` and the `status` output.'],
  rollback: [Row.manual, 'The webhook is not called. Have that system send `/canary abort` or `command: abort`.'],
};

/**
 * Matches a plain `curl` GET, optionally piped to `grep` for a word in the response. URLs with parameters do not match,
 * because a parameter may hold a token.
 */
const SIMPLE_CURL_PATTERN =
  /^curl(?: +-[sSf]+)* +http:\/\/([a-z0-9-]+)[a-z0-9.-]*(?::(\d+))?(\/[\w/.-]*)?(?: *\| *grep(?: -q)? +(\w+))?$/;

const convertFlaggerWebhook = (hook: SourceField, canaryService: string): readonly Row[] => {
  const type = hook.text('type') || 'rollout';
  if (type === 'event') return [convertAlertProvider(hook, type)];
  const command = ['rollout', 'pre-rollout'].includes(type) ? hook.text('metadata', 'cmd') : '';
  const servicePort = getSpecField(hook.source).text('service', 'port');
  const [, host, port = servicePort, path = '/', body] = SIMPLE_CURL_PATTERN.exec(command) ?? [];
  if (host === canaryService && port === servicePort) {
    const checks = [{ path, ...(body === undefined ? {} : { body }) }];
    return [
      Row.changed(
        hook,
        'Converted to `checks`. The canary pods are probed at the start and at each weight, which needs `get` on `pods/proxy`.',
        { checks },
      ),
    ];
  }
  const mapping = getOwnProperty(WEBHOOK_MAPPINGS, type);
  if (mapping === undefined) return [];
  const [buildRow, text] = mapping;
  return [buildRow(hook, text)];
};

export const convertFlaggerWebhooks = (
  analysis: SourceField,
  canaryService: string,
  provider: string,
): readonly Row[] => {
  const hooks = analysis.items('webhooks');
  return [
    ...hooks.filter((hook) => !isLoadTestWebhook(hook)).flatMap((hook) => convertFlaggerWebhook(hook, canaryService)),
    ...convertLoadTestWebhooks(hooks.filter(isLoadTestWebhook), provider),
  ];
};
