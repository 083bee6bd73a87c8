package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// A request fails if it takes longer, including its handshake.
const requestTimeout = 120 * time.Second

// pact-node enrolls from one of these source ports.
const firstPrivilegedPort, lastPrivilegedPort = 665, 1023

// A connection speaks HTTP/2 over TLS 1.3.
type connection struct {
	socket    *countingSocket
	secure    *tls.Conn
	transport *http.Transport
	origin    string
}

type countingSocket struct {
	net.Conn
	received atomic.Int64
}

func (s *countingSocket) Read(buffer []byte) (int, error) {
	size, err := s.Conn.Read(buffer)
	s.received.Add(int64(size))
	return size, err
}

// forgetful makes a client ask for session tickets and never use one, like a new curl process.
type forgetful struct{}

func (forgetful) Get(string) (*tls.ClientSessionState, bool) { return nil, false }
func (forgetful) Put(string, *tls.ClientSessionState)        {}

// unserved is the failure of a connection that the server has accepted.
type unserved struct{ error }

func (u unserved) Unwrap() error { return u.error }

// connect completes the handshake. A node without a certificate wants to enroll, so it uses a privileged port.
func (n *node) connect(job *job, certificate *tls.Certificate, patience time.Duration) (*connection, error) {
	deadline, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	address := fmt.Sprintf("127.0.0.1:%d", job.Ports[(n.number+n.moves)%len(job.Ports)])
	plain, err := dial(deadline, n.address(), address, certificate == nil && os.Getuid() == 0)
	if err != nil {
		return nil, err
	}
	socket := &countingSocket{Conn: plain}
	curves := []tls.CurveID{tls.X25519}
	if job.IsHybrid {
		curves = nil
	}
	secure := tls.Client(socket, &tls.Config{
		// Verifying the server's chain would only cost CPU time that the server needs.
		InsecureSkipVerify: true,
		MinVersion:         tls.VersionTLS13,
		CurvePreferences:   curves,
		NextProtos:         []string{"h2"},
		ClientSessionCache: forgetful{},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if certificate == nil {
				return &tls.Certificate{}, nil
			}
			return certificate, nil
		},
	})
	if err := secure.HandshakeContext(deadline); err != nil {
		plain.Close()
		return nil, unserved{err}
	}
	var isUsed atomic.Bool
	return &connection{socket: socket, secure: secure, origin: "https://" + address, transport: &http.Transport{
		ForceAttemptHTTP2:  true,
		DisableCompression: true,
		// net/http would hide some failures by opening another connection.
		DialTLSContext: func(context.Context, string, string) (net.Conn, error) {
			if isUsed.Swap(true) {
				return nil, errors.New("the server has closed the connection")
			}
			return secure, nil
		},
	}}, nil
}

func dial(deadline context.Context, from net.IP, address string, isPrivileged bool) (net.Conn, error) {
	source := &net.TCPAddr{IP: from}
	dialer := net.Dialer{LocalAddr: source, KeepAlive: -1}
	if !isPrivileged {
		return dialer.DialContext(deadline, "tcp4", address)
	}
	for source.Port = firstPrivilegedPort; ; source.Port++ {
		socket, err := dialer.DialContext(deadline, "tcp4", address)
		if !errors.Is(err, syscall.EADDRINUSE) || source.Port == lastPrivilegedPort {
			return socket, err
		}
	}
}

// close returns the bytes that the server has sent above TCP.
func (c *connection) close() int64 {
	c.transport.CloseIdleConnections()
	c.socket.Close()
	return c.socket.received.Load()
}

type request struct {
	path    string
	headers http.Header
	// A request with a body is a POST.
	body []byte
	// Replaces the body.
	bodyFor func(*connection) ([]byte, error)
	// Otherwise, the body of a successful response is only counted.
	keepsBody bool
	// How long the server may hold the request, in addition to the usual time.
	held time.Duration
}

type response struct {
	*http.Response
	body []byte
}

func (c *connection) send(parent context.Context, r request) (response, error) {
	deadline, cancel := context.WithTimeout(parent, requestTimeout+r.held)
	defer cancel()
	method := http.MethodGet
	if r.bodyFor != nil {
		var err error
		if r.body, err = r.bodyFor(c); err != nil {
			return response{}, err
		}
	}
	if r.body != nil {
		method = http.MethodPost
	}
	sent, err := http.NewRequestWithContext(deadline, method, c.origin+r.path, bytes.NewReader(r.body))
	if err != nil {
		return response{}, err
	}
	if r.headers != nil {
		sent.Header = r.headers
	}
	sent.Header.Set("User-Agent", "pact-node")
	received, err := c.transport.RoundTrip(sent)
	if err != nil {
		return response{}, err
	}
	defer received.Body.Close()
	if !r.keepsBody && received.StatusCode < 400 {
		_, err = io.Copy(io.Discard, received.Body)
		return response{Response: received}, err
	}
	body := bytes.NewBuffer(make([]byte, 0, received.ContentLength+bytes.MinRead))
	_, err = body.ReadFrom(received.Body)
	return response{received, body.Bytes()}, err
}

// field returns a header or a trailer.
func (r response) field(name string) string { return r.Header.Get(name) + r.Trailer.Get(name) }

func (r response) expect(status int) error {
	if r.StatusCode == status {
		return nil
	}
	return fmt.Errorf("%s: status %d %.100s", r.Request.URL.Path, r.StatusCode, bytes.TrimSpace(r.body))
}
