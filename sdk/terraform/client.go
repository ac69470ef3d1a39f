package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	defaultServer  = "http://127.0.0.1:8080"
	connectTimeout = 5 * time.Second
	requestTimeout = 30 * time.Second // of one attempt; no retry begins later than that
	answerMax      = 80 << 20
)

type server struct {
	base     string
	isSocket bool
	http     *http.Client
}

// client sends each request to the first server that answers. It logs nothing, because documents contain secrets.
type client struct {
	servers []server
	current atomic.Int32 // the server that has answered last
	token   string
}

// problem is the error document of a node.
type problem struct {
	Status              int
	Code, Title, Detail string
	Errors              []struct{ Field, Message string }
	Plan                *plan
	isOfDocument        bool // a plan has refused one document, and not the request
}

func (p *problem) Error() string {
	var lines []string
	for _, wrong := range p.Errors {
		lines = append(lines, strings.TrimPrefix(wrong.Field+": "+wrong.Message, "/"))
	}
	text := cmp.Or(strings.Join(lines, "\n"), p.Detail, p.Title)
	if p.Status == http.StatusUnauthorized {
		text += "\nSet CHRONOS_TOKEN, or token in the provider block."
	}
	return text
}

// hasStatus is true only for the answer of a node. The 404 of a proxy must not drop a resource from the state.
func hasStatus(err error, status int) bool {
	var refusal *problem
	return errors.As(err, &refusal) && refusal.Status == status
}

func loadTLS(caFile, certFile string) (*tls.Config, error) {
	config := &tls.Config{}
	if caFile != "" {
		text, err := os.ReadFile(caFile)
		if err != nil {
			return nil, fmt.Errorf("ca_file or CHRONOSCTL_CA_FILE: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s contains no CA certificate (PEM)", caFile)
		}
	}
	if certFile != "" {
		pair, err := tls.LoadX509KeyPair(certFile, certFile)
		if err != nil {
			return nil, fmt.Errorf("cert_file or CHRONOSCTL_CERT_FILE needs a certificate and its key (PEM): %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// newServer takes the same addresses as chronosctl.
func newServer(address string, config *tls.Config) (server, error) {
	dialer := &net.Dialer{Timeout: connectTimeout}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: dialer.DialContext, TLSClientConfig: config}
	socket, isSocket := strings.CutPrefix(address, "unix://")
	if isSocket {
		address, transport.Proxy = "http://localhost", nil
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "unix", socket)
		}
	}
	hasScheme := strings.Contains(address, "://")
	if !hasScheme {
		address = "http://" + address
	}
	base, err := url.Parse(address)
	if err != nil || base.Hostname() == "" || (base.Scheme != "http" && base.Scheme != "https") || strings.ContainsAny(address, "?#") {
		return server{}, errors.New("write https://host:port, http://host:port, host:port or unix:///path")
	}
	if !hasScheme && base.Port() == "" {
		base.Host += ":8080"
	}
	return server{strings.TrimRight(base.String(), "/"), isSocket, &http.Client{
		Transport: transport,
		Timeout:   requestTimeout,
		// Only the servers of the list may get the token.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

func newClient(addresses, token, caFile, certFile string) (*client, error) {
	config, err := loadTLS(caFile, certFile)
	if err != nil {
		return nil, err
	}
	c := &client{token: strings.TrimSpace(token)}
	for i, address := range strings.Split(addresses, ",") {
		next, err := newServer(strings.TrimSpace(address), config)
		if err != nil {
			return nil, fmt.Errorf("address %d of server or CHRONOSCTL_SERVER is wrong; %w", i+1, err)
		}
		c.servers = append(c.servers, next)
	}
	return c, nil
}

// wholeURL completes the path that a node without server.public_url gives. It takes the first server that a sender can
// reach, not the one that has answered, so that the state does not change with a failover.
func (c *client) wholeURL(address string) string {
	for _, one := range c.servers {
		if strings.HasPrefix(address, "/") && !one.isSocket {
			return one.base + address
		}
	}
	return address
}

func (c *client) send(ctx context.Context, to server, method, path string, body []byte) (*http.Response, []byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, to.base+"/api/v1/"+path, bytes.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	request.Header.Set("User-Agent", "terraform-provider-chronos")
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	if c.token != "" {
		request.Header.Set("Authorization", "Bearer "+c.token)
	}
	response, err := to.http.Do(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, answerMax))
	return response, text, err
}

// sendToAny tries each server once. All requests of the provider may arrive twice.
func (c *client) sendToAny(ctx context.Context, method, path string, body []byte) (*http.Response, []byte, error) {
	var failures []error
	first := int(c.current.Load())
	for i := range c.servers {
		at := (first + i) % len(c.servers)
		response, text, err := c.send(ctx, c.servers[at], method, path, body)
		if err == nil {
			if response.StatusCode == http.StatusServiceUnavailable {
				at = (at + 1) % len(c.servers) // another node may reach the leader
			}
			c.current.Store(int32(at))
			return response, text, nil
		}
		failures = append(failures, err)
	}
	return nil, nil, fmt.Errorf("no node answers; check server or CHRONOSCTL_SERVER:\n%w", errors.Join(failures...))
}

// call decodes the answer into result, which may be nil. It waits out an election and a rate limit.
func (c *client) call(ctx context.Context, method, path string, body []byte, result any) error {
	deadline := time.Now().Add(requestTimeout)
	for {
		response, text, err := c.sendToAny(ctx, method, path, body)
		if err != nil {
			return err
		}
		status := response.StatusCode
		seconds, _ := strconv.Atoi(response.Header.Get("Retry-After")) // 0 without the header
		wait := time.Duration(max(seconds, 1)) * time.Second
		if (status != http.StatusServiceUnavailable && status != http.StatusTooManyRequests) || time.Until(deadline) < wait {
			return decode(response, text, result)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}
	}
}

func decode(response *http.Response, text []byte, result any) error {
	var refusal problem
	switch {
	case response.StatusCode/100 == 2 && (result == nil || json.Unmarshal(text, result) == nil):
		return nil
	case response.StatusCode >= 400 && json.Unmarshal(text, &refusal) == nil && refusal.Code != "":
		return &refusal
	}
	return fmt.Errorf("%s answered %s, but not as a node does; is it Chronos?", response.Request.URL.Redacted(), response.Status)
}
