package main

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
)

// What a node knows of its bundle. It unpacks only the end, because a real node uses its own CPU for the parts.
type bundle struct {
	// The field `part` has the hashes of all parts, and `version` is the content of /etc/pact/version.
	header map[string]string
	// The tar from the entry `header` on.
	end []byte
}

type tarEntry struct {
	name        string
	start, next int
	content     []byte
}

const block, gzipHeaderBytes = 512, 10

// entriesOf returns nil unless this is a whole tar.
func entriesOf(tar []byte) (entries []tarEntry) {
	for at := 0; at+block <= len(tar); {
		if tar[at] == 0 {
			return entries
		}
		size, err := strconv.ParseUint(strings.Trim(string(tar[at+124:at+136]), " \x00"), 8, 31)
		if err != nil || at+block+int(size) > len(tar) {
			break
		}
		name, _, _ := bytes.Cut(tar[at:at+100], []byte{0})
		next := at + block + (int(size)+block-1)/block*block
		entries = append(entries, tarEntry{string(name), at, next, tar[at+block:][:size]})
		at = next
	}
	return nil
}

var unzippers = sync.Pool{New: func() any { return flate.NewReader(nil) }}

// Each piece of an answer ends with these bytes, and needs no earlier piece.
var endOfPiece = []byte{0, 0, 0xff, 0xff}

// next returns the bundle that an answer makes of this one.
func (b bundle) next(answer []byte) (bundle, error) {
	unzipper := unzippers.Get().(io.Reader)
	defer unzippers.Put(unzipper)
	for at := len(answer); at >= 0; {
		start := gzipHeaderBytes
		if at = bytes.LastIndex(answer[:at], endOfPiece); at >= 0 {
			start = at + len(endOfPiece)
		}
		unzipper.(flate.Resetter).Reset(bytes.NewReader(answer[start:]), nil)
		tar, _ := io.ReadAll(unzipper)
		if end := b.endIn(tar); end != nil {
			return bundleWith(append([]byte{}, end...)), nil
		}
	}
	return b, errors.New("the bundle has no header")
}

func (b bundle) endIn(tar []byte) (end []byte) {
	header := -1
	for _, entry := range entriesOf(tar) {
		switch {
		case entry.name == "header":
			header, end = entry.start, tar[entry.start:]
		case entry.name == "patches/kept" && header >= 0:
			return append(tar[header:entry.start], b.end[entriesOf(b.end)[2].next:]...)
		case entry.name == "patches/own":
			// The ends of these sites are in ASCII.
			var steps []any
			json.Unmarshal(entry.content, &steps)
			pieces := b.pieces()
			for _, step := range steps[1:] {
				if places, isRange := step.([]any); isRange {
					end = append(end, bytes.Join(pieces[int(places[0].(float64)):int(places[1].(float64))], nil)...)
				} else {
					end = append(end, step.(string)...)
				}
			}
		}
	}
	return end
}

func bundleWith(end []byte) bundle {
	fields, entries := map[string]string{}, entriesOf(end)
	for _, line := range strings.Split(string(entries[0].content), "\n") {
		name, value, _ := strings.Cut(line, " ")
		if name == "part" {
			hash, _, _ := strings.Cut(value, " ")
			value = strings.TrimSpace(fields[name] + " " + hash)
		}
		fields[name] = value
	}
	for _, list := range entries {
		_, item, _ := bytes.Cut(list.content, []byte("\x1f/etc/pact/version\x1f"))
		for _, entry := range entries {
			if len(item) >= 64 && entry.name == "content/"+string(item[:64]) {
				fields["version"] = string(entry.content)
			}
		}
	}
	return bundle{fields, end}
}

// pieces cuts like own-patch.ts, as long as no content has 4 KiB.
func (b bundle) pieces() (pieces [][]byte) {
	last := 0
	cut := func(at int) { pieces, last = append(pieces, b.end[last:at]), at }
	for _, entry := range entriesOf(b.end) {
		width, body, start := 24, entry.content, entry.start+block
		if strings.HasPrefix(entry.name, "content/") {
			if width = 0; len(body) >= block {
				for width = block / 16; width*32 <= len(body); width *= 2 {
				}
			}
		}
		for end := 0; width > 0; {
			cut(start + end)
			if end += width; end > len(body) || bytes.IndexByte(body[end:], '\n') < 0 {
				break
			}
			end += bytes.IndexByte(body[end:], '\n') + 1
		}
		cut(entry.next)
	}
	return append(pieces, b.end[last:])
}

// wishes adds the headers with which a node asks for its next bundle.
func (b bundle) wishes(headers http.Header) http.Header {
	headers.Set("If-None-Match", `"`+b.header["tag"]+`"`)
	headers.Set("Pact-Level", level)
	if b.end == nil {
		return headers
	}
	var sums []byte
	for _, piece := range b.pieces() {
		sums = binary.BigEndian.AppendUint32(sums, crc32.ChecksumIEEE(piece))
	}
	headers.Set("Pact-Applied", b.header["sequence"])
	headers.Set("Pact-Parts", b.header["part"])
	headers.Set("Pact-Patches", "zstd")
	headers.Set("Pact-Pieces", base64.RawURLEncoding.EncodeToString(sums))
	return headers
}
