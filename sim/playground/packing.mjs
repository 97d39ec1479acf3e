// Packed data is compressed with zlib, whose checksum reveals a damaged link, and written in
// base64url (RFC 4648).

export async function pack(text) {
  const stream = new Blob([text]).stream().pipeThrough(new CompressionStream("deflate"));
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer());
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

// Returns a stream of bytes. The decompressor gets small pieces, so that a reader can stop before a
// decompression bomb has filled the memory.
export function unpack(packed) {
  const piece = 16384;
  let at = 0;
  function pull(controller) {
    if (at >= packed.length) return controller.close();
    const binary = atob(packed.slice(at, (at += piece)).replaceAll("-", "+").replaceAll("_", "/"));
    const bytes = new Uint8Array(binary.length);
    for (let i = 0; i < bytes.length; ++i) bytes[i] = binary.charCodeAt(i);
    controller.enqueue(bytes);
  }
  return new ReadableStream({ pull }).pipeThrough(new DecompressionStream("deflate"));
}
