/** Returns an HTTP error in the form that MCP clients show. */
export function refuseRequest(status: number, message: string): Response {
  return Response.json({ jsonrpc: '2.0', id: null, error: { code: -32_000, message } }, { status });
}
