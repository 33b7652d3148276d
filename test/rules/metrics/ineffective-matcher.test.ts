import { describe, expect, test } from 'vitest';
import { nothingLeftOut } from '../../../src/rules/metrics/ineffective-matcher.ts';

const adviceFor = (matchers: string, labels: Record<string, string>) =>
  nothingLeftOut('metric', `r{${matchers}}`, [{ labels, points: [] }]).map(({ advice }) => advice);

describe('a matcher that should leave failures out', () => {
  test.each([
    ['code!~"5.."', { status: '200' }, 'They have the status in: status'],
    ['code!~"5.."', {}, 'Take a metric that counts by the status'],
    ['code!="5xx"', { code: '200' }, 'Write `code!~"5.."`'],
    ['code!="500"', { code: '2xx' }, 'Write `code!~"5xx"`'],
  ])('is refused where %s meets %j', (matchers, labels, advice) => {
    expect(adviceFor(matchers, labels)).toEqual([advice]);
  });

  test.each(['code!~"5.."', 'code!~"5..", status!~"5.."', 'error_code!~"5.."', 'path!="/healthz"', 'canary!~".+"'])(
    'is taken as %s',
    (matchers) => {
      expect(adviceFor(matchers, { code: '200' })).toEqual([]);
    },
  );
});
