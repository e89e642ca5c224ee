import type { MiddlewareHandler } from 'hono';
import { bodyLimit } from 'hono/body-limit';

/**
 * Hono's `bodyLimit`, with a shortcut for a body whose declared length fits. Hono trusts that length too, but first
 * accesses the body, which makes Node's adapter build a web stream and read the body through it.
 */
export function limitBodySize(options: Parameters<typeof bodyLimit>[0]): MiddlewareHandler {
  const limit = bodyLimit(options);
  return (context, next) => {
    const { req } = context;
    const isChunked = req.header('Transfer-Encoding') !== undefined;
    const fits = !isChunked && Number(req.header('Content-Length')) <= options.maxSize;
    return fits ? next() : limit(context, next);
  };
}
