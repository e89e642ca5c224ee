import type { Context } from 'hono';
import type { PageEnv } from '../routes.ts';
import { MessagePage } from './message.tsx';

export function sendMissingFile(context: Context<PageEnv>, digest: string): Response | Promise<Response> {
  const { isOperator, operators } = context.get('viewer');
  const advice = isOperator ? 'The machine where the agent ran may have it.' : `Ask ${operators} for a copy.`;
  const detail = isOperator ? `On that machine, run: mandate artifact ${digest}` : undefined;
  const text = `This file isn't on this server. ${advice}`;
  return context.html(<MessagePage title="File not available" text={text} detail={detail} />, 404);
}
