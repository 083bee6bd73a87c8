package main

import (
	"archive/tar"
	"bytes"
	"compress/flate"
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"
)

// The requests of pact-node. A test compares them with the real ones.

const level = "12"

const facts = "cpus=2 sockets=1 cores_per_socket=2 threads_per_core=1 memory_mib=499712 gpus=0 cpu_model=EPYC gpu_models=none interfaces=eth0 kernel=6.1.0 image=debian-12"

// A booted node waits only for this long, because a process cannot have a file for each of 100,000 nodes everywhere.
const firstWait = time.Second

func (b *boot) enroll() (*tls.Certificate, error) {
	received, err := b.expect(200, nil, request{
		path:      "/boot/enroll",
		headers:   http.Header{"Mac-Address": {b.macAddress()}, "Board-Serial": {b.name()}},
		bodyFor:   b.signingRequest,
		keepsBody: true,
	})
	if err != nil || b.job.IsReplay {
		return b.certificate, err
	}
	if received.field("pact-bound") != "yes" {
		b.hangUp()
	}
	block, _ := pem.Decode(received.body)
	if block == nil {
		return nil, errors.New("the enrollment has returned no certificate")
	}
	return &tls.Certificate{PrivateKey: b.nextKey, Certificate: [][]byte{block.Bytes}}, nil
}

// runPactNode plays a diskless node: `pact-node boot`, and `pact-node watch` until it waits.
func (b *boot) runPactNode(bundleHeaders http.Header) error {
	certificate, err := b.enroll()
	if err != nil {
		return err
	}
	bundle, err := b.expect(200, certificate, bundleRequest(nil, bundleHeaders))
	if err != nil {
		return err
	}
	header, err := headerOf(bundle.body)
	if err != nil {
		return err
	}
	b.hangUp()
	report, err := b.call(certificate, request{
		path:    "/boot/self/report",
		headers: http.Header{"Pact-Facts": {facts}},
		body:    []byte("version " + header["version"]),
	})
	// With 202, a member keeps the report until there is a leader.
	if err == nil && report.StatusCode != 202 {
		err = report.expect(204)
	}
	if err != nil {
		return err
	}
	b.waited = make(chan error, 1)
	go func() {
		deadline, cancel := context.WithTimeout(context.Background(), firstWait)
		defer cancel()
		received, err := b.open.send(deadline, waitRequest(header))
		if err == nil {
			err = received.expect(204)
		} else if deadline.Err() != nil {
			err = nil
		}
		b.waited <- err
	}()
	return nil
}

// stored is the header of the node's present bundle, or nil.
func bundleRequest(stored map[string]string, headers http.Header) request {
	headers.Set("If-None-Match", `"`+stored["tag"]+`"`)
	headers.Set("Pact-Level", level)
	if stored != nil {
		headers.Set("Pact-Applied", stored["sequence"])
		headers.Set("Pact-Parts", stored["part"])
		// Without Pact-Pieces, the header stays readable.
		headers.Set("Pact-Patches", "zstd")
	}
	return request{path: bundlePath, headers: headers, keepsBody: true}
}

func waitRequest(header map[string]string) request {
	return request{path: "/boot/self/changes", headers: http.Header{
		"If-Match":     {`"` + header["stamp"] + `"`},
		"Pact-Level":   {level},
		"Pact-Applied": {header["sequence"]},
		"Pact-Booted":  {header["sequence"]},
		"Pact-Boot":    {"0123456789ab"},
	}}
}

var unzippers = sync.Pool{New: func() any { return flate.NewReader(nil) }}

// Each piece of a bundle ends with these bytes, and needs no earlier piece.
var endOfPiece = []byte{0, 0, 0xff, 0xff}

const gzipHeaderBytes = 10

// headerOf returns the fields in the file `header` of a bundle. The field `part` has the hashes of all parts,
// and `version` is the content of the node's file /etc/pact/version.
// It unpacks only the last piece, because a real node uses its own CPU for the others.
func headerOf(bundle []byte) (map[string]string, error) {
	for end := bytes.LastIndex(bundle, endOfPiece); end >= 0; end = bytes.LastIndex(bundle[:end], endOfPiece) {
		if fields, err := headerIn(bundle[end+len(endOfPiece):]); err == nil {
			return fields, nil
		}
	}
	return headerIn(bundle[gzipHeaderBytes:])
}

func headerIn(deflated []byte) (map[string]string, error) {
	unzipper := unzippers.Get().(io.Reader)
	defer unzippers.Put(unzipper)
	if err := unzipper.(flate.Resetter).Reset(bytes.NewReader(deflated), nil); err != nil {
		return nil, err
	}
	fields := map[string]string{}
	versionFile := ""
	for files := tar.NewReader(unzipper); ; {
		file, err := files.Next()
		if err == io.EOF && len(fields) > 0 {
			return fields, nil
		} else if err != nil {
			return nil, fmt.Errorf("the bundle has no header: %w", err)
		}
		if file.Name != "header" && file.Name != versionFile && !strings.HasPrefix(file.Name, "lists/") {
			continue
		}
		text, err := io.ReadAll(files)
		if err != nil {
			return nil, err
		}
		if file.Name == "header" {
			fields = fieldsIn(string(text))
		} else if file.Name == versionFile {
			fields["version"] = string(text)
		} else if found := versionItem.FindSubmatch(text); found != nil {
			versionFile = "content/" + string(found[1])
		}
	}
}

var versionItem = regexp.MustCompile("\x1f/etc/pact/version\x1f.*?([0-9a-f]{64})")

func fieldsIn(header string) map[string]string {
	fields := map[string]string{}
	for _, line := range strings.Split(header, "\n") {
		name, value, _ := strings.Cut(line, " ")
		if name == "part" {
			hash, _, _ := strings.Cut(value, " ")
			value = strings.TrimSpace(fields[name] + " " + hash)
		}
		fields[name] = value
	}
	return fields
}
